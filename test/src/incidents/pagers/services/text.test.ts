import { expect, test } from 'vitest';
import { buildPagerMessage } from '../../../../../src/incidents/pagers/message.ts';
import { codeBlocksOf, fitMessage } from '../../../../../src/incidents/pagers/services/text.ts';
import { STAND_IN_NAMES } from '../../../../support/platforms/pager-services.ts';
import { send, startService } from '../pager-calls.ts';

test.each(STAND_IN_NAMES)('%s takes a huge alert, and its next step is not what is cut', async (name) => {
  const { settings, delivered } = await startService(name);
  const lines = [...Array.from({ length: 300 }, () => '"<界 @a'.repeat(20)), 'Next: keep ovh2 OFF', '(2) call Nina'];
  const result = await send(settings, { title: '界'.repeat(2000), lines, stepIndices: [300, 301], code: lines });
  expect(result).toMatchObject({ isTaken: true });
  expect(delivered[0]?.text).toMatch(/Next: keep ovh2 OFF\n\(2\) call Nina\n… \d+ more lines · Alert k3f9/);
});

test('commands that must not be pasted together stay blocks of their own, and none is sent without its end', () => {
  const code = ['zfs list', '# It overwrites.\npvesr enable 103-0', `mv a b &&\n${'x'.repeat(590)}`];
  const card = { title: 'Back', tone: 'warning', lines: Array.from({ length: 4 }, () => 'x'.repeat(500)), code };
  const sources = { pager: 'phone', incident: { id: 'k3f9' }, call: { state: 'alerting' }, card, root: '/pve ' };
  expect(codeBlocksOf(fitMessage(buildPagerMessage(sources as never)))).toEqual(code.slice(0, 2));
});
