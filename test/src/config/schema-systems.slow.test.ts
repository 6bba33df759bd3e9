import { expect, test } from 'vitest';
import { systemsSchema } from '../../../src/config/schema-systems.ts';
import { openKubernetes } from '../monitoring/systems/kubernetes/kubernetes-driver.ts';

test('the config of Kubernetes refuses plain HTTP, a password in the address, and a missing address or token', async () => {
  const { url, token } = await openKubernetes();
  const takes = (change: object) => systemsSchema.safeParse({ kubernetes: { url, token, ...change } }).success;
  const changes = [
    { url: url.replace('https', 'http') },
    { url: url.replace('//', '//a:b@') },
    { url: undefined },
    { token: undefined },
    { token: `${token}\nx` },
    { namespaces: ['../secrets'] },
  ];
  expect([{}, ...changes].filter(takes)).toEqual([{}]);
});
