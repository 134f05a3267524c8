import { THEMES } from "../../lib/search/generate/themes/themes.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns the rules of the search with its table of themes. */
export function searchPage() {
  return pageWithTables("docs/reference/search.md", {
    themes: () =>
      table(
        ["Theme", "What happens"],
        THEMES.map(({ name, about }) => [`\`${name}\``, about]),
      ),
  });
}
