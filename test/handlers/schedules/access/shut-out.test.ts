import { expect, test } from 'vitest';
import { tellShutOut } from '../../../../handlers/schedules/access/shut-out.ts';
import type { AccessFinding } from '../../../../handlers/ssh/grants/compare.ts';
import { granted } from '../../../support/commands/fake-access.ts';

const grant = granted({ from: '20270101T000000Z', until: '20270301T000000Z' });
const lost = { kind: 'lost', grant };
const endsOn = (day: string, of = grant) => ({
  kind: 'wrong',
  grant: of,
  key: { options: `expiry-time="2027${day}000000Z"` },
});
const OLDER_STORE = { storeDoubt: { until: Date.parse('2027-01-15') }, recall: async () => undefined };

// biome-ignore format: this is a table
test.each<[string, object[], string[], object?]>([
  ['whose account or key is missing is told once', [lost, lost], ['is missing']],
  ['whose keys end too early is told when', [endsOn('0201')], ['2027-02-01']],
  ['of endless access whose keys end is told so too', [endsOn('0201', granted({ until: undefined }))], ['earlier than granted']],
  ['with both is told the worse', [lost, endsOn('0201')], ['is missing']],
  ['whose keys last too long is not told', [endsOn('0401')], []],
  ['with too much sudo is not told', [{ kind: 'wrong', grant }], []],
  ['without a grant is not told', [{ kind: 'lost' }], []],
  ['whose access may have been revoked on purpose is not told', [lost], [], OLDER_STORE],
])('a holder %s', async (_, findings, expected, more) => {
  const told: string[] = [];
  const tellPerson = async (_person: string, { card }: { card: { lines: string[] } }) => void told.push(card.lines.join());
  const context = { cluster: 'off', zone: 'UTC', tellPerson, ...more };
  await tellShutOut({ vmid: 103, type: 'lxc', name: 'wiki' } as never, findings as AccessFinding[], 1, context as never);
  expect(told).toEqual(expected.map((words) => expect.stringContaining(words)));
});
