import { expect, test } from 'vitest';
import { readPastedToken } from '../../../../src/cli/init/pasted-token.ts';

const secret = '12345678-9abc-def0-1234-56789abcdef0';
const token = `bascule@pve!watch=${secret}`;

test.each([
  ['the line', token],
  ['with blanks and quotes', `  "${token}" \n`],
  ['broken by a narrow terminal', `bascule@pve!wat\r\nch=12345678-9abc-\n  def0-1234-56789abcdef0`],
  ['with blanks around the equals sign', `bascule@pve!watch = ${secret}`],
  [
    'all that the terminal has shown',
    `root@pve1:~# bash <<'BASCULE_END'\n> ID='bascule@pve!'"$NAME"\nPaste this line where bascule init asks for it:\n${token}\nroot@pve1:~# `,
  ],
  ['as a header of the API', `Authorization: PVEAPIToken=${token}`],
  ['the table of pveum', `│ full-tokenid │ bascule@pve!watch │\n│ info │ {"privsep":"1"} │\n│ value │ ${secret} │`],
  ['JSON of pveum', `{"full-tokenid":"bascule@pve!watch","info":{"privsep":"1"},"value":"${secret}"}`],
  ['the last of several', `bascule@pve!watch=${secret.replace('1', '9')}\n${token}`],
])('a token is understood as people paste it: %s', (_, text) => {
  expect(readPastedToken(text)).toEqual({ token });
});

test('what is missing is said', () => {
  expect(readPastedToken(secret)).toEqual({ problem: expect.stringContaining('only the secret') });
  expect(readPastedToken('bascule@pve!watch')).toEqual({
    problem: expect.stringContaining('secret of bascule@pve!watch'),
  });
  expect(readPastedToken('hello')).toEqual({ problem: expect.stringContaining('no token in this') });
});
