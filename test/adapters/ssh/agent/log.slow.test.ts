import { expect, test } from 'vitest';
import { eachTestHasContainer, hello, node } from './container.ts';

eachTestHasContainer();

test('a request leaves one line in syslog, also when it is refused, with nothing of the request that was not checked', async () => {
  await node.call(hello);
  await node.call({ ...hello, verb: 'ct.users', args: { vmid: 999 } });
  await node.call('forged id=run-9 outcome=ok');
  expect(node.log().map((line) => line.replace(/ms=\d+/, 'ms=N'))).toEqual([
    'id=run-1 verb=hello mode=run vmid=- user=- outcome=ok ms=N',
    'id=run-1 verb=ct.users mode=run vmid=999 user=- outcome=forbidden ms=N',
    'id=- verb=- mode=- vmid=- user=- outcome=bad-input ms=N',
  ]);
});
