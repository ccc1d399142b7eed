// The colour theme: that of the system, or the reader's choice, which the browser stores.
(() => {
  const KEY = "grader-theme";
  const THEMES = ["system", "dark", "light"];
  const button = document.getElementById("theme");
  const redraw = () => onTheme.forEach((callback) => callback());
  // A browser may deny storage to a local file, or to a page in a sandboxed frame.
  const withStorage = (action) => {
    try {
      return action(localStorage);
    } catch {
      return null;
    }
  };
  const apply = (theme) => {
    document.documentElement.dataset.theme = theme;
    button.textContent = `Theme: ${theme}`;
    redraw();
  };
  const stored = withStorage((storage) => storage.getItem(KEY));
  apply(THEMES.includes(stored) ? stored : "system");
  button.hidden = false;
  button.addEventListener("click", () => {
    const position = THEMES.indexOf(document.documentElement.dataset.theme);
    const theme = THEMES[(position + 1) % THEMES.length];
    withStorage((storage) => storage.setItem(KEY, theme));
    apply(theme);
  });
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
})();
