import type { Theme } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { defineSearchTerms } from "../search.ts";
import "./style.css";

export default { extends: DefaultTheme, enhanceApp: defineSearchTerms } satisfies Theme;
