import { expect, test } from 'vitest';
import { blankDetectorMemory } from '../../../../src/monitoring/all-detectors/index.ts';
import { SurvivalPoller } from '../../../../src/monitoring/polling/survival-poller.ts';

/** The alert about CT 103 is open, and waits for the first copy of a new job. The polls are ten seconds apart. */

interface Site {
  readonly verdict?: object;
  readonly isPosted?: false;
  readonly isNodeOff?: true;
  readonly replacedDisks?: Record<number, number>;
  readonly copiedGuest?: number;
}

/** Each entry of `copies` is the time of the last copy at one poll. */
async function pollsThatJudge(copies: readonly (number | undefined)[], site: Site): Promise<number[]> {
  const { copiedGuest: guest = 103, isNodeOff, isPosted = true, replacedDisks } = site;
  const verdict = { isUndecided: true, outcome: { state: 'good', guest: { vmid: 103 } }, ...site.verdict };
  const own = {
    check: { verdicts: { 103: verdict } },
    renewedAt: 0,
    open: { a: isPosted ? { told: { vmid: 103 } } : {} },
  };
  const memory = blankDetectorMemory('off');
  Object.assign(memory.parts, { survival: own });
  const judged: number[] = [];
  let poll = 0;
  const parts = { clock: { now: () => poll * 10_000 }, checkSurvival: async () => judged.push(poll), store: {} };
  const poller = new SurvivalPoller({ reader: () => ({}) } as never, parts as never, async () => undefined);
  for (const lastSync of copies) {
    Object.assign(memory.world, { replacedDisks, syncs: lastSync ? { job: { guest, lastSync } } : {} });
    await poller.poll({ nodes: { ovh1: true, ovh2: !isNodeOff }, ha: { services: [] } } as never, memory);
    poll += 1;
  }
  return judged;
}

const FIRST_COPY = [undefined, undefined, 5];

// biome-ignore format: this is a table
test.each<[string, (number | undefined)[], Site, number[]]>([
  ['is judged again as soon as its copy is there', FIRST_COPY, {}, [0, 2]],
  ['is judged once for each copy', [undefined, 5, 5, 9], {}, [0, 1, 3]],
  ['is not judged again when its job is gone', [5, undefined], {}, [0]],
  ['is judged by its copy while a node is off too', FIRST_COPY, { isNodeOff: true }, [0, 2]],
  ['does not count the copy of another guest', FIRST_COPY, { copiedGuest: 104 }, [0]],
  ['does not count a copy from before its overwrite', FIRST_COPY, { replacedDisks: { 103: 6 } }, [0]],
  ['awaits nothing once its verdict is decided', FIRST_COPY, { verdict: { isUndecided: false } }, [0]],
  ['awaits nothing while it has another problem', FIRST_COPY, { verdict: { outcome: { state: 'bad' } } }, [0]],
  ['awaits nothing before its alert is posted', FIRST_COPY, { isPosted: false }, [0]],
])('a guest with an open alert %s', async (_, copies, site, polls) => {
  expect(await pollsThatJudge(copies, site)).toEqual(polls);
});
