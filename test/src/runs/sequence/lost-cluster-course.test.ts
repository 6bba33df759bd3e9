import { expect, test } from 'vitest';
import { copyPlan, runOnSite, type SiteStory } from '../scripted-site.ts';

function recoveryOf(vmid: number, cluster: string) {
  const plan = copyPlan({ vmid });
  const lostIn = { cluster, nodes: ['virt1'] };
  const steps = plan.steps.map((step) =>
    step.probe.kind === 'guest-restored' ? { ...step, probe: { ...step.probe, lostIn } } : step,
  );
  return { ...plan, steps };
}

const CUT_OFF_START = [
  { n: 0, name: 'restore', state: 'done', sent: 1 },
  { n: 1, name: 'start', state: 'intent', sent: 1 },
] as const;

// biome-ignore format: this is a table
test.each<[string, string, SiteStory, string, string]>([
  ['all come back', 'gone', {}, 'restore1 +1 start1 restore2 +2 start2', 'done'],
  ['a failed restore does not stop the next guest', 'gone', { refuses: ['restore1'] }, 'restore1 restore2 +2 start2', 'failed'],
  ['nor does a failed start', 'gone', { refuses: ['start1'] }, 'restore1 +1 start1 restore2 +2 start2', 'failed'],
  ['nothing begins while the lost cluster answers', 'off', {}, '', 'failed'],
  ['nor is a start sent again that a restart of the bot has cut off', 'off', { rows: CUT_OFF_START }, '', 'in-doubt'],
])('on a spare, %s', async (_, lost, story, log, state) => {
  expect(await runOnSite([[recoveryOf(1, lost), recoveryOf(2, lost)]], story)).toMatchObject({ log, state });
});
