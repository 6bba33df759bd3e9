import { expect, test } from 'vitest';
import { clusterWith, openConfigFolder, parse, text, wrong } from '../sample-configs.ts';

test.each([
  'postgres://u:marked-secret@db.example/x?sslmode=no-verify',
  'postgres://u:marked-secret@127.0.0.1/x?ssl=no-verify',
  'postgres://u:marked-secret@db.example/x',
  'postgres://u:marked-secret@db.example/x?sslmode=require&uselibpqcompat=true',
  'postgres://u:marked-secret@db.example/x?sslmode=verify-full&sslmode=disable',
  'postgres://u:marked-secret@localhost/x?host=db.example',
  'postgres://u:marked-secret@db.example:port/x',
  'postgres://u:marked-secret@%2Frun%2Fpostgresql/x?host=db.example',
  'postgres://u:marked-secret@%zz/x',
  'socket:db.example?password=marked-secret&sslmode=verify-full',
])('an unverified PostgreSQL is refused, and needs sslmode=verify-full: %s', (url) => {
  expect(wrong('clusters: {}', `store: { url: '${url}' }`).join('\n')).toContain(
    'store.url: must end in ?sslmode=verify-full',
  );
});

test.each([
  'postgres://u:p@db.example/x?sslmode=verify-full&sslrootcert=/etc/ca.pem',
  'postgres://u:p@127.0.0.1:5432/x',
  'postgresql://u:p@[::1]/x',
  'postgres://u@/x?host=/run/postgresql',
  'postgres://u:p@db/x?host=/run/postgresql',
  'postgres://u:p@%2Fvar%2Frun%2Fpostgresql/x',
  'socket:/var/run/postgresql?db=x',
  'socket://u:p@/var/run/postgresql?db=x',
])('a PostgreSQL that is verified or on this machine is accepted: %s', (url) => {
  expect(parse(text('clusters: {}', `store: { url: '${url}' }`)).store).toEqual({ url });
});

test('a PostgreSQL in the container beside this one is told how it can be on this machine', () => {
  expect(wrong('clusters: {}', "store: { url: 'postgres://u:marked-secret@db:5432/x' }").join()).toContain(
    'in another container of this machine: share the folder of its socket and end in ?host=/var/run/postgresql',
  );
});

test.each([
  'postgres://bot:pw@one:5432,two:5432/bascule?sslmode=verify-full',
  'postgresql://one,two/bascule?target_session_attrs=read-write',
  'postgres:///bascule?host=one,two&sslmode=verify-full',
])('the store %s is refused for its two hosts', (url) => {
  const { refusalOf } = openConfigFolder();
  expect(refusalOf(`${clusterWith('token: x')}store:\n  url: ${url}\n`)).toMatch(/^[^\n]*names several hosts[^\n]*$/);
});

test.each(['pa#ss', 'pa/ss', 'pa?ss'])('the password %s in the address of the store is named as the cause', (word) => {
  const { refusalOf } = openConfigFolder();
  const store = `store:\n  url: postgres://bot:${word}@db.example/bascule?sslmode=verify-full\n`;
  expect(refusalOf(clusterWith('token: x') + store)).toMatch(/store.url: has a #, \/ or \? in its password[^\n]*$/);
});

test('a comma in the password of the store is no second host', () => {
  const { refusalOf } = openConfigFolder();
  expect(refusalOf(`${clusterWith('token: x')}store:\n  url: postgres://bot:a,b@localhost/bascule\n`)).toBe('accepted');
});
