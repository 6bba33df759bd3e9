import { test } from 'vitest';
import { planKeptStandby } from '../../../../../handlers/guest/recover/zfs-copies/kept-standby.ts';
import type { KeptContents } from '../../../../../src/core/old-disks/contents.ts';
import { type CommandScenario, contextOf, expectOutcome } from '../../../../support/commands/command-cases.ts';
import { answering, type Given, world } from '../../../../support/commands/scenario.ts';
import { standbyWith } from '../on-spare/sent-guest.ts';

const askWith = (contents: Partial<KeptContents>) => async (scenario: CommandScenario) => {
  const context = contextOf(scenario);
  const listed = (await context.reader.guests()).find(({ vmid }) => vmid === 150)!;
  const guest = await context.reader.guestDetail(listed);
  const { risks, facts, steps } = await planKeptStandby(guest, { unsaved: [], ...contents }, 900, context as never);
  const names = [...risks.map(({ code }) => code), ...steps.map(({ name }) => name)].join();
  return { names, lines: facts.map(({ value }) => String(value)).join('\n') };
};

const pools = answering({ zfsPools: async () => new Map([['local-zfs', 'rpool/data']]) });
const unseen = world({ foreignCopies: { guests: {}, only: {}, unread: [], outside: {} } });
const WARNS = { names: 'sender-returns,takeover', lines: /zfs hold \S+ rpool\/data\/subvol-150-disk-0@/ };

test.each<[string, Partial<KeptContents>, Record<string, unknown>, ...Given[]]>([
  ['warns of the sender if they are its target', {}, WARNS],
  ['warns if they were kept as a newer standby’s', { standbyAt: 800 }, WARNS, unseen],
  ['warns if they were kept as a stalled standby’s', { olderStandbyAt: 300 }, WARNS, unseen],
  ['adds nothing for ordinary disks', {}, { names: /^$/, lines: /^$/ }, unseen],
])('going back to kept disks %s', (_, contents, expected, ...given) =>
  expectOutcome(askWith(contents), expected, standbyWith(), pools, ...given),
);
