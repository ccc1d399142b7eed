// The answers that are chosen on the page of a class become one command.
(() => {
  const review = document.getElementById("review");
  if (!review?.dataset.command) return;
  const questions = [...review.querySelectorAll(".question")];
  const [open, command] = ["#open", "#command"].map((id) => review.querySelector(id));
  const quoted = (word) => `'${word.replaceAll("'", "'\\''")}'`;

  // The flag that answers a question, or "" while it is open.
  const flag = (question) => {
    // A control character would act as a key in the terminal.
    const typed = question.querySelector(".students")?.value.replace(/\p{Cc}/gu, " ") ?? "";
    const ids = typed.split(",").map((id) => id.trim()).filter(Boolean).join(",");
    if (ids) return `--answer ${quoted(`${question.dataset.id}=${ids}`)}`;
    return question.querySelector(":checked")?.value ?? "";
  };

  const update = () => {
    const flags = questions.map(flag);
    questions.forEach((question, at) => question.classList.toggle("chosen", flags[at] !== ""));
    const chosen = flags.filter(Boolean);
    const [all, left] = [questions.length, questions.length - chosen.length];
    open.textContent = `${spaced(left)} of ${spaced(all)} question${all === 1 ? "" : "s"} `
      + `not answered${chosen.length ? "" : ". Choose an answer to see the command to run."}`;
    command.hidden = !chosen.length;
    command.querySelector("code").textContent = [review.dataset.command, ...chosen].join(" ");
  };

  for (const question of questions) {
    const inputs = [...question.querySelectorAll("input")];
    const keepOnly = (kept) => {
      for (const input of inputs.filter((input) => input !== kept)) {
        if (input.type === "radio") input.checked = false;
        else input.value = "";
      }
      update();
    };
    question.addEventListener("input", ({ target }) => {
      // A browser that restores the form also reports the fields that it leaves empty.
      if (target.type === "radio" ? target.checked : target.value) keepOnly(target);
      else update();
    });
    question.querySelector(".clear").addEventListener("click", () => {
      inputs[0].focus();
      keepOnly(null);
    });
  }
  review.classList.add("scripted");
  // Going back from a report restores the choices.
  addEventListener("pageshow", update);
  update();
})();
