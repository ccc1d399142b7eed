// Shows the single runs of each test: a slider that selects one run, and the charts.
const runWords = (runs, i) => {
  const number = (value, unit) => (value === null ? [] : `${spaced(value)} ${unit}`);
  const passed = runs.near_limit[i] ? "passed near a limit" : "passed";
  const failed = runs.failure[i] === null ? "failed" : `failed (failure ${runs.failure[i] + 1})`;
  return [
    `run ${runs.iteration[i] + 1}`,
    runs.passed[i] ? passed : failed,
    number(runs.virtual_s[i], "s"),
    number(runs.rpcs[i], "RPCs"),
    number(runs.bytes[i], "bytes"),
    `seed ${runs.seed[i]}`,
  ].flat().join(" · ");
};

const mountRunPicker = (test, runs) => {
  const box = test.querySelector(".pick");
  const slider = box.querySelector("input");
  const output = box.querySelector("output");
  const tell = () => {
    output.textContent = runWords(runs, slider.value - 1);
    slider.setAttribute("aria-valuetext", output.textContent);
  };
  const failed = runs.passed.flatMap((passed, i) => (passed ? [] : [i + 1]));
  const next = box.querySelector(".next-failed");
  next.hidden = failed.length === 0;
  next.addEventListener("click", () => {
    slider.value = failed.find((run) => run > slider.value) ?? failed[0];
    tell();
    const failure = runs.failure[slider.value - 1];
    if (failure !== null) test.querySelector(`[data-failure="${failure + 1}"]`).open = true;
  });
  slider.addEventListener("input", tell);
  const strip = test.querySelector("svg.runs");
  const selectBar = (event) => {
    const { left, width } = strip.getBoundingClientRect();
    // The slider limits its value to the existing runs.
    slider.value = 1 + Math.floor(((event.clientX - left) / width) * runs.passed.length);
    tell();
  };
  strip.addEventListener("pointermove", selectBar);
  strip.addEventListener("click", selectBar);
  box.hidden = false;
  tell();
};

// The charts of a test are drawn when the test is first opened. The style sheet reserves their
// space.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with page.js.
const showRuns = async (tests) => {
  if (tests.length === 0) return;
  const stored = await unpack(document.getElementById("runs").textContent);
  const runsById = new Map(stored.map((runs) => [runs.id, runs]));
  for (const test of tests) {
    const runs = runsById.get(test.dataset.test);
    if (runs === undefined || test.querySelector(".pick") === null) continue;
    mountRunPicker(test, runs);
    if (test.open) drawCharts(test, runs);
    else test.addEventListener("toggle", () => drawCharts(test, runs), { once: true });
  }
};
