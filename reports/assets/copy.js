// Commands to copy. Where the clipboard is refused they are at least selected.
(() => {
  for (const button of document.querySelectorAll(".copy")) {
    button.hidden = false;
    button.addEventListener("click", async () => {
      const code = button.parentElement.querySelector("code");
      try {
        await navigator.clipboard.writeText(code.textContent);
        button.textContent = "Copied";
        say("The command was copied to the clipboard.");
      } catch {
        getSelection().selectAllChildren(code);
        button.textContent = "Press Ctrl-C to copy";
        say("The command is selected. Press Ctrl-C to copy it.");
      }
      setTimeout(() => { button.textContent = "Copy the command"; }, 3000);
    });
  }
})();
