import { defineCommand } from '../../../src/core/commands/command.ts';
import type { ReadContext, SuggestionContext } from '../../../src/core/commands/command-contexts.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { titleInSentence } from '../../../src/core/plans/plan-title.ts';
import { describeRequestState } from '../../../src/core/plans/request.ts';
import { runsSiteScript } from '../../../src/core/plans/script-stop.ts';
import { SCRIPT_OUTPUT_COMMAND } from '../../../src/core/site/site-scripts.ts';
import { optional, requestIdOption } from '../../options/index.ts';
import { failMayNotReadFiles } from '../../service/units/file-contents.ts';
import { pageFromEnd, pagesBackOption } from '../../service/units/last-lines.ts';
import { describeScriptEnd, scriptResultOf } from './cards.ts';

export const scriptOutput = defineCommand({
  ...SCRIPT_OUTPUT_COMMAND,
  summary: 'What a script has printed, with secrets masked',
  examples: ['script output id:2sjvpvxb'],
  options: { id: { ...requestIdOption, isSuggested: hasOutputToShow }, back: optional(pagesBackOption) },
  positional: ['id'],
  judgesItsTarget: true,
  private: true,
  async answer({ id: wanted, back = 0 }, { records, reader, may, root }) {
    const { id, plan, cluster, left, state } = await records.request(wanted);
    const what = `No output of ${id} is shown`;
    if (!runsSiteScript(plan))
      fail('bad-input', { what, why: 'The request ran no script command', next: `${root}run show id:${id}` });
    // The policies are asked about the cluster of this command, so it must be that of the run.
    if (cluster !== reader.name)
      fail('bad-input', { what, why: `The request ran on cluster ${cluster}`, next: `add cluster:${cluster}` });
    if (!(await mayReadOutput(plan, { reader, may }))) failMayNotReadFiles(what);
    const result = scriptResultOf(await records.run(id));
    if (!result)
      return fail('not-found', {
        what,
        why: `The bot has none: the request is ${describeRequestState({ state, left })}`,
        next: `${root}run show id:${id}`,
      });
    const { page, hasEarlier } = pageFromEnd(result.output, back);
    const lines = [describeScriptEnd(result)];
    if (page.length === 0) lines.push('The script printed nothing.');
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

async function hasOutputToShow(id: string, context: SuggestionContext): Promise<boolean> {
  const { records, reader } = context;
  const { plan, cluster } = await records.request(id);
  if (!runsSiteScript(plan) || cluster !== reader.name) return false;
  return scriptResultOf(await records.run(id)) !== undefined && mayReadOutput(plan, context);
}

/**
 * The policies judge the guest as it was when the script ran, since its number may be somebody else's by now. If there
 * is a guest of that number, they judge that one as well.
 */
async function mayReadOutput({ target }: Plan, { reader, may }: Pick<ReadContext, 'reader' | 'may'>): Promise<boolean> {
  const { vmid, name, node = target.id, tags = [], pool } = target;
  if (vmid === undefined) return may('file.contents', { node });
  const today = (await reader.guests()).filter((guest) => guest.vmid === vmid);
  return [{ vmid, name, node, tags, pool }, ...today].every((guest) => may('file.contents', guest));
}
