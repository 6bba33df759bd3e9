import { defineCommand } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { isNodeCall } from '../../../src/core/plan.ts';
import { titleInSentence } from '../../../src/core/plan-title.ts';
import { describeRequestState } from '../../../src/core/request.ts';
import { SCRIPT_OUTPUT_COMMAND } from '../../../src/core/site-scripts.ts';
import { defineOption, integerReader, optional, requestIdOption } from '../../options/index.ts';
import { lastLinesForCard } from '../../service/units/last-lines.ts';
import { describeScriptEnd, scriptResultOf } from './cards.ts';

const backOption = defineOption({
  summary: 'How many pages before its end; default: 0',
  example: 'back:1',
  read: integerReader('a number of pages', 0, 99),
});

export const scriptOutput = defineCommand({
  ...SCRIPT_OUTPUT_COMMAND,
  summary: 'What a script has printed, with secrets masked',
  examples: ['script output id:2sjvpvxb'],
  options: { id: requestIdOption, back: optional(backOption) },
  positional: ['id'],
  private: true,
  async answer({ id: wanted, back = 0 }, { records, reader, may, root }) {
    const { id, plan, cluster, state } = await records.request(wanted);
    const what = `No output of ${id} is shown`;
    if (!plan.steps.some(({ call }) => isNodeCall(call) && call.verb === 'script.run'))
      fail('bad-input', { what, why: 'It ran no script', next: `${root}run show id:${id}` });
    // The policies are asked about the cluster of this command, so it must be that of the run.
    if (cluster !== reader.name)
      fail('bad-input', { what, why: `It ran on cluster ${cluster}`, next: `add cluster:${cluster}` });
    const { vmid } = plan.target;
    const guest = vmid === undefined ? undefined : await reader.findGuest(String(vmid));
    if (!may('file.contents', guest ?? { node: plan.target.id }))
      fail('forbidden', { what, why: 'You may not read files there (file.contents)', next: 'ask an operator' });
    const result = scriptResultOf(await records.run(id));
    if (!result)
      return fail('not-found', {
        what,
        why: `The bot has none: the request is ${describeRequestState(state)}`,
        next: `${root}run show id:${id}`,
      });
    const { page, hasEarlier } = pageOf(result.output, back);
    const lines = [describeScriptEnd(result)];
    if (page.length === 0) lines.push('It printed nothing.');
    const earlier = { label: 'Earlier lines', command: 'script output', options: { id, back: String(back + 1) } };
    return {
      title: `Output of ${id}: ${titleInSentence(plan)}`,
      tone: 'plain',
      lines,
      code: page.length > 0 ? [page.join('\n')] : undefined,
      offers: hasEarlier ? [earlier] : [],
      private: true,
    };
  },
});

/** Pages are counted from the end, where the cause of a failure is. Beyond the first page, that one is given. */
function pageOf(output: readonly string[], back: number) {
  let rest = output;
  for (let pages = 0; ; pages++) {
    const page = lastLinesForCard(rest);
    rest = rest.slice(0, rest.length - page.length);
    if (pages === back || rest.length === 0) return { page, hasEarlier: rest.length > 0 };
  }
}
