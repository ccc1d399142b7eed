// Filters the items of a page, such as its tests, and follows the links to them. The filter is
// stored in the browser's history, so that it applies again after Back or a reload.

// Returns the element that the URL fragment `hash` names, or `null`.
const fragmentTarget = (hash) => {
  const id = hash.slice(1);
  try {
    return document.getElementById(decodeURIComponent(id));
  } catch {
    return document.getElementById(id);
  }
};

// `words` returns the text by which an item is found. `isBad` tells whether an item needs
// attention. `onShown` is called after each change of the filter. Links wait for the promise
// `layout`, because a scroll misses its target if the page still changes its height.
// oxlint-disable-next-line no-unused-vars -- The page joins this file with its own script.
const listItems = (items, { words, isBad, onShown = () => {}, layout = Promise.resolve() }) => {
  const find = (id) => document.getElementById(id);
  const [controls, search, menu] = ["controls", "filter", "show"].map(find);
  const counts = [...document.querySelectorAll(".counts button")];
  const filter = () => ({ search: search.value, show: menu.value });

  const apply = () => {
    const wanted = search.value.toLowerCase().split(/\s+/);
    const hasStatus = (item) =>
      menu.value === "bad" ? isBad(item) : ["all", item.dataset.status].includes(menu.value);
    for (const item of items) {
      const text = words(item).toLowerCase();
      item.hidden = !hasStatus(item) || !wanted.every((word) => text.includes(word));
    }
    for (const count of counts) count.ariaPressed = String(count.value === menu.value);
    const shown = items.filter((item) => !item.hidden).length;
    find("shown").textContent = `${shown} of ${items.length} shown`;
    onShown();
  };
  const setFilter = (state) => {
    search.value = state.search;
    menu.value = state.show;
    // The stored choice may be from an earlier report in the same file.
    menu.value ||= "all";
    apply();
  };
  const store = () => {
    apply();
    history.replaceState(filter(), "");
  };
  controls.hidden = false;
  controls.addEventListener("submit", (event) => event.preventDefault());
  search.addEventListener("input", store);
  menu.addEventListener("change", store);
  for (const count of counts) {
    count.disabled = false;
    count.addEventListener("click", () => {
      menu.value = menu.value === count.value ? "all" : count.value;
      store();
      controls.scrollIntoView({ block: "nearest" });
    });
  }
  const setOpen = (isOpen) => {
    for (const item of items) if (!item.hidden) item.open = isOpen;
  };
  find("expand")?.addEventListener("click", () => setOpen(true));
  find("collapse")?.addEventListener("click", () => setOpen(false));

  const scrollTo = async (target, behavior) => {
    if (items.includes(target)) target.open = true;
    await layout;
    target.scrollIntoView({ behavior });
  };
  const reveal = (target, behavior) => {
    if (target.closest("[hidden]") !== null) setFilter({ search: "", show: "all" });
    store();
    scrollTo(target, behavior);
  };
  // The browser itself would ignore a hidden target, and a fragment that has not changed.
  document.addEventListener("click", (event) => {
    const link = event.target.closest("a[href^='#']:not(.skip, .cite)");
    const target = link && fragmentTarget(link.hash);
    if (!target || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    store();
    if (link.hash !== location.hash) history.pushState(null, "", link.hash);
    reveal(target, linkScrolling());
    target.querySelector(":scope > summary")?.focus({ preventScroll: true });
  });
  // A history entry without a state is new, for example because the reader has edited the URL.
  const enter = (isLoad) => {
    const target = fragmentTarget(location.hash);
    const behavior = isLoad ? "instant" : linkScrolling();
    setFilter(history.state ?? filter());
    if (target === null) return;
    if (history.state === null) reveal(target, behavior);
    else if (isLoad) scrollTo(target, behavior);
  };
  addEventListener("popstate", () => enter(false));
  enter(true);

  // Nothing can be opened on paper.
  addEventListener("beforeprint", () => {
    for (const item of items.filter(isBad))
      for (const part of [item, ...item.querySelectorAll("details")]) part.open = true;
  });
};
