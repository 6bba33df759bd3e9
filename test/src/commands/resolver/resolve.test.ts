import { expect, test } from 'vitest';
import { resolved } from '../../../support/commands/resolve-line.ts';

test.each([
  ['add note to wiki: vendor support until 2028', '= set vmid:wiki notes:"+vendor support until 2028"'],
  ['add a comment to wiki: reboot only after 18:00', '= set vmid:wiki notes:"+reboot only after 18:00"'],
])('in “%s”, all after the colon is the note', (line, reading) => {
  expect(resolved(line)).toBe(reading);
});

test.each(['restore D:\\Shares\\a.xlsx on docker-staging', 'get back C:/Users/dana/a.docx on docker-staging'])(
  '“%s” has one reading, whose plan says what to do on Windows',
  (line) => {
    expect(resolved(line)).toMatch(/^= file restore vmid:docker-staging path:[^|]*$/);
  },
);

test.each(['stop the backup of wiki', 'stop backing up wiki'])('“%s” offers no shutdown', (line) => {
  expect(resolved(line)).not.toContain('shutdown');
});
