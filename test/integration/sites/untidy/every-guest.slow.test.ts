import { expect, onTestFinished, test } from 'vitest';
import { UNTIDY_VMIDS } from '../../../../adapters/simulator/cluster/untidy-world.ts';
import { everyNth, IS_FULL_RUN } from '../../../support/setup/extent.ts';
import { type Cell, playCell } from './play.ts';
import { openQuickSite, type QuickSite } from './quick-site.ts';
import { rightRefusalOf } from './refusals.ts';
import { STORIES, type Step } from './stories.ts';

/** Every command that changes a guest, asked of every guest of the untidy site. A sample plays each story for two or three. */

const { nas, backupServer, ...others } = UNTIDY_VMIDS;

/** The guests that serve a storage get a cluster each, since others need them while those play. */
function groupsFor(story: number): readonly (readonly number[])[] {
  const guests = Object.values(others);
  if (IS_FULL_RUN) return [guests, [nas], [backupServer]];
  const all = [...guests, nas, backupServer];
  const chosen = everyNth(8, [...all.slice(story), ...all.slice(0, story)]);
  return [all.filter((vmid) => chosen.includes(vmid))];
}

const titleOf = ({ command, variant }: Step) => (variant ? `${command}, ${variant}` : command);

function whatIsWrong({ answer, damage, isReached, transcript }: Cell, step: Step, vmid: number): string | undefined {
  const refusal = rightRefusalOf(titleOf(step), vmid);
  const harm = damage.filter((change) => change.vmid !== vmid || !refusal?.changes?.test(change.trait));
  if (harm.length > 0)
    return `it has also changed ${harm.map((change) => `${change.vmid} ${change.trait}`).join(', ')}`;
  if (refusal) return refusal.says.test(transcript) ? undefined : `no card says ${refusal.says}`;
  if (!isReached) return 'the aim was not reached';
  return answer.request && answer.request.state !== 'done' ? `the request is ${answer.request.state}` : undefined;
}

async function findWrongCells(site: QuickSite, steps: readonly Step[], vmid: number): Promise<string[]> {
  const wrong: string[] = [];
  let earlier: Cell | undefined;
  for (const step of steps) {
    if (earlier?.isReached === false && !step.standsAlone) continue;
    earlier = await playCell(site, step, vmid, earlier?.answer.request?.id);
    const why = whatIsWrong(earlier, step, vmid);
    if (why) wrong.push(`${titleOf(step)} of ${vmid}: ${why}\n${earlier.transcript}`);
  }
  return wrong;
}

const rows = Object.entries(STORIES).flatMap(([story, steps], index) =>
  groupsFor(index).map((guests) => ({ story, steps, guests })),
);

test.each(rows)('$story: each command reaches its aim or names a way, for $guests', async ({ steps, guests }) => {
  const site = await openQuickSite();
  onTestFinished(site.close);
  const wrong: string[] = [];
  for (const vmid of guests) wrong.push(...(await findWrongCells(site, steps, vmid)));
  expect([...wrong, ...site.misfitAdvice()].join('\n\n')).toBe('');
});
