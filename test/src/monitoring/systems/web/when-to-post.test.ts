import { expect, test } from 'vitest';
import { SitesDriver } from './sites-driver.ts';

test('a site of the proxy whose guest crashed is posted after a minute, and asks for nothing else while that starts again', () => {
  const web = new SitesDriver().fails('shop', 'unreachable');
  web.guests[102] = { status: 'stopped' };
  expect(web.minutes(1)).toEqual(['Site DOWN: shop']);
  web.guests[102] = {};
  expect(web.minutes(4)).toEqual([]);
});

test.each([
  ['stopped on purpose', { status: 'stopped' }, 'vzshutdown'],
  ['backed up', { status: 'stopped', lock: 'backup' }],
  ['moved', { lock: 'migrate' }],
  ['tagged', { tags: 'ignore-web' }],
  ['removed', undefined],
])('a site of the proxy is no alert when its guest is %s', (_, row, task = '') => {
  const web = new SitesDriver().fails('shop', 'unreachable');
  if (task) web.task(task, 102);
  web.guests[102] = row;
  expect(web.minutes(12)).toEqual([]);
});

test('a site of the proxy is not excused by the lock that a move has left behind', () => {
  const web = new SitesDriver().fails('shop', 'refused');
  web.guests[102] = { lock: 'migrate' };
  const posted = [1, 10, 7].flatMap((minutes) => {
    web.task('vzsnapshot', 102);
    return web.minutes(minutes);
  });
  expect(posted).toContain('Site DOWN: shop');
});

test('a site of the proxy has five minutes to start after its guest was moved', () => {
  const web = new SitesDriver().fails('shop', 'refused');
  web.guests[102] = { lock: 'migrate' };
  web.minutes(3);
  web.guests[102] = {};
  expect([web.minutes(4), web.minutes(1)]).toEqual([[], ['Site DOWN: shop']]);
});
