import { THEMES } from "../../lib/search/generate/themes/themes.ts";
import { pageWithTables, table } from "./marked-tables.ts";

/** Returns `docs/find-bugs.md` with its table of themes. */
export function searchPage() {
  return pageWithTables("docs/find-bugs.md", {
    themes: () =>
      table(
        ["Theme", "What happens"],
        THEMES.map(({ name, about }) => [`\`${name}\``, about]),
      ),
  });
}
