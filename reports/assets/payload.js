// Payloads: base64 of gzip of JSON, inside the page.
const unpack = async (base64) => {
  const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return JSON.parse(await new Response(stream).text());
};

// A count with its thousands apart, as in the rest of the page.
const spaced = (number) => number.toLocaleString("en").replaceAll(",", " ");

// Says something to who does not see the page.
const say = (text) => { document.getElementById("said").textContent = text; };

// The `behavior` of a scroll to the target of a link. The style sheet does not ask for smooth
// scrolling. The browser's own scroll to the URL's fragment would then outlast the page's scroll,
// and would end where the target was before the timelines were mounted.
const linkScrolling = () =>
  matchMedia("(prefers-reduced-motion: reduce)").matches ? "instant" : "smooth";

// Whoever draws is called when the colours have changed.
const onTheme = [];

// A colour of the page's style as it is now, as canvases take it.
const ink = (() => {
  const known = new Map();
  onTheme.push(() => known.clear());
  const probe = document.createElement("span");
  probe.hidden = true;
  document.body.append(probe);
  return (name) => {
    if (!known.has(name)) {
      probe.style.color = `var(--${name})`;
      known.set(name, getComputedStyle(probe).color);
    }
    return known.get(name);
  };
})();
