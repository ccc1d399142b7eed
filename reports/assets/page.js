// The page of a report or of one run: mounts the timelines, and filters the tests.
//
// For tests and tools, the body gets the attribute `data-ready` once the layout is final.
(() => {
  const all = (selector, within = document) => [...within.querySelectorAll(selector)];

  // The height of a timeline depends on its data. All timelines are therefore mounted at once, also
  // those in folded tests. A timeline that grew later would move the target of a link.
  const mount = async (box) => {
    const others = all("[data-run]", box.closest("details.test") ?? box)
      .filter((other) => other !== box)
      .map(({ dataset: { run, seed, payload } }) => ({ name: run, seed, payload }));
    const links = all("a.cite", box.closest("details.failure") ?? document);
    try {
      await mountTimeline(box, { name: box.dataset.run, others, links });
      followCitations(links, box);
    } catch (error) {
      box.textContent = `The timeline cannot be drawn: ${error.message}`;
    }
  };
  const tests = all("details.test");
  const layout = Promise.all([...all(".timeline").map(mount), showRuns(tests)]);
  layout.then(() => document.body.toggleAttribute("data-ready"));

  if (document.getElementById("controls") === null) return;
  const failureWords = (failure) => [
    failure.dataset.kind,
    ...all("summary > strong, .message, .inside > .where dd", failure).map((it) => it.textContent),
  ];
  listItems(tests, {
    words: (test) => {
      const { courseName, verdict } = test.dataset;
      const failures = all(".failure", test).flatMap(failureWords);
      return [test.id, courseName, verdict, ...failures].join(" ");
    },
    isBad: (test) => test.dataset.verdict !== "pass",
    onShown: () => {
      const isWhole = tests.every((test) => !test.hidden);
      for (const suite of all("[data-suite]"))
        suite.hidden = !isWhole && all("details.test", suite).every((test) => test.hidden);
    },
    layout,
  });
})();
