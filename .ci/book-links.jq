# mdBook's pages, with links that work in the book. `book.toml` runs this.
.[1] | walk(
    if type == "string" then
        # From a file at the top of the repository to a page, and from a page to such a file.
        gsub("\\]\\(docs/"; "](")
        | gsub("\\]\\(\\.\\./(?<file>[A-Z]+\\.md)"; "](\(.file)")
        # To READMEs, sources and schemas, which are not in the book: their names remain.
        | gsub("\\[(?<name>[^]]+)\\]\\([^)]*README\\.md\\)"; .name)
        | gsub("\\[(?<name>[^]]+)\\]\\(\\.\\./[^)]*/[^)]*\\)"; .name)
    else . end
)
