import { THEMES } from "../../lib/search/generate/themes/themes.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/**
 * Returns `docs/find-bugs.md` with its table of the search's themes, which are the kinds of scenario that it generates.
 */
export function searchPage() {
  return pageWithTables("docs/find-bugs.md", {
    themes: () =>
      table(
        ["Theme", "What happens"],
        THEMES.map(({ name, about }) => [`\`${name}\``, about]),
      ),
  });
}
