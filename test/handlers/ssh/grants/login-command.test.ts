import { expect, test } from 'vitest';
import { proxyJumpArgument, sshLoginLine } from '../../../../handlers/ssh/grants/login-command.ts';

test.each([
  ['gate.example.org', 22, 'jump@gate.example.org', 'jump@gate.example.org'],
  ['2001:db8::11', 22, 'jump@[2001:db8::11]', "'jump@[2001:db8::11]'"],
  ['2001:db8::11', 2222, 'jump@[2001:db8::11]:2222', "'jump@[2001:db8::11]:2222'"],
  ['[2001:db8::11]', 22, 'jump@[2001:db8::11]', "'jump@[2001:db8::11]'"],
])('the jump host %s with port %i is written as ssh and a shell read it', (host, port, inConfig, inLine) => {
  const through = proxyJumpArgument({ account: 'jump', host, port });
  expect(through).toBe(inConfig);
  expect(sshLoginLine('dana', 'fd00::103', 22, through)).toBe(`ssh -J ${inLine} dana@fd00::103`);
});
