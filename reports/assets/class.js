// The page of a class: filters the table of grades.
if (document.getElementById("submissions") !== null) {
  listItems([...document.querySelectorAll("#submissions tbody tr")], {
    words: (row) => row.querySelector("th").textContent,
    isBad: (row) => row.dataset.status !== "graded",
  });
}
