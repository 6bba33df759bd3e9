import { expect, test } from 'vitest';
import { ProxmoxClient } from '../../../adapters/proxmox/client.ts';
import { Failed } from '../../../src/core/failure.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { connect, pinned, replay, token, write } from '../../support/fakes/proxmox-connection.ts';

test('a path that could climb out is never sent', async () => {
  const server = await replay();
  const client = connect([server], pinned(server));
  for (const path of ['/nodes/../access', '/a?b', '/a#b', 'nodes', '/a b', '/a\r\nx: y', '//evil'])
    expect(await failureOf(client.send({ ...write, path }))).toMatchObject({ kind: 'internal', sent: 'no' });
  expect(server.received).toBe('');
});

test.for([
  ['http://ovh1:8006', 'only https://'],
  ['https://root:pw@ovh1:8006', 'it holds a login'],
  ['https://ovh1:8006/api2/json', 'it must end after the port'],
  ['ovh1', 'not an URL'],
])('the address %s is refused', ([url, why]) => {
  const make = () => new ProxmoxClient({ name: 'off', urls: [url!], token, tls: {} });
  expect(make).toThrow(Failed);
  expect(make).toThrow(why!);
  expect(make).not.toThrow('pw@');
});

test('a malformed token is refused without repeating it', () => {
  const make = () => new ProxmoxClient({ name: 'off', urls: ['https://ovh1:8006'], token: 'hunter22secret', tls: {} });
  expect(make).toThrow(Failed);
  expect(make).not.toThrow('hunter22secret');
});
