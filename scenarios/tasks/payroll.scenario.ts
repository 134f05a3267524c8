import { readFileSync } from "node:fs";
import { scenario, task } from "nomos-run";
import { $ } from "zx";

const FILE = "made/salaries.txt";

/** Runs before the network starts, and is skipped while its options, its code and its file stay the same. */
export const salaries = task("salaries", {
  description: "Write the amounts to pay",
  options: { highest: { summary: "the highest amount", default: "300" } },
  needs: { tools: ["seq"] },
  outputs: { list: FILE },
  async run({ options, out }) {
    await $`seq 100 100 ${options.highest} > ${out.list}`;
  },
});

/** Pays the amounts that the task wrote. */
export default scenario("payroll")
  .topologyWith((t) => t.validators(2))
  .setup(salaries)
  .wallet("firm", { notes: [100_000] })
  .wallet("staff")
  .steps(async ({ wallets: { firm, staff }, expect }) => {
    const amounts = readFileSync(FILE, "utf8").trim().split("\n").map(Number);
    await firm.pay(amounts.map((amount) => ({ to: staff, amount })));
    await expect(staff).toHaveNotes(amounts);
  })
  .build();
