import { expect, test } from 'vitest';
import { MINUTE } from '../../../../src/core/basics/time-units.ts';
import { gistOf } from '../detector-driver.ts';
import { RESOURCES } from '../sample-resources.ts';
import { running, Site } from './one-guest-site.ts';

const guest = (vmid: number, node: string, status = 'unknown') => ({ type: 'lxc', vmid, node, status });

/** Returns what is posted about guests that were left behind, in five minutes with these members and guests. */
function passes(site: Site, members: readonly string[], guests: readonly object[]) {
  const before = site.watch.news.length;
  for (let minute = 0; minute < 5; minute += 1) {
    site.at += MINUTE;
    const nodes = members.map((name, index) => ({ type: 'node', name, online: 1, local: index === 0 ? 1 : 0 }));
    site.watch.sees('/cluster/status', [{ type: 'cluster', name: 'home', quorate: 1 }, ...nodes], site.at, {
      via: members[0],
    });
    site.watch.sees(RESOURCES, guests, site.at, { via: members[0] });
    site.watch.sees('/cluster/tasks', site.tasks, site.at, { via: members[0] });
  }
  return site.watch.news.slice(before).filter(({ incident }) => incident.startsWith('left-behind/'));
}

function stopped(site: Site, minutes: number) {
  site.task('vzshutdown', 'OK');
  site.is('stopped');
  site.passes(minutes);
}

function slowShutdown(site: Site) {
  const all = site.task('stopall', undefined, { id: '', who: 'root@pam' });
  site.task('vzshutdown', 'OK', { who: 'root@pam' });
  site.is('stopped');
  site.passes(8);
  site.ends(all);
  site.passes(1);
}

test.each<[string, object, (site: Site) => unknown, boolean]>([
  ['ran', {}, () => {}, true],
  ['was stopped just before', { onboot: 1 }, (site) => stopped(site, 2), true],
  ['was stopped by a slow shutdown of that node', { onboot: 1 }, slowShutdown, true],
  ['was stopped long before', { onboot: 1 }, (site) => stopped(site, 10), false],
  ['was stopped just before, and does not start at boot', {}, (site) => stopped(site, 2), false],
  ['became a template', {}, ({ guest }) => Object.assign(guest, { status: 'stopped', template: 1 }), false],
])('a guest that %s is reported with its renamed node, or not', (_, config, change, isReported) => {
  const site = running({}, config);
  passes(site, ['pve'], [site.guest]);
  change(site);
  site.watch.sees(RESOURCES, [site.guest], site.at);
  expect(gistOf(passes(site, ['attic'], [guest(101, 'pve')]))).toEqual(isReported ? ['guest-down error opens'] : []);
});

test('what a node left before monitoring knew it gets no alert, even if an earlier release saw it run', () => {
  const site = running();
  expect(passes(site, ['attic'], [guest(101, 'pve'), guest(102, 'older')])).toEqual([]);
});

function withRemovedNode() {
  const site = new Site();
  const stays = guest(103, 'ovh1', 'running');
  passes(site, ['ovh1', 'ovh2'], [guest(101, 'ovh2', 'running'), guest(102, 'ovh2', 'running'), stays]);
  return { site, stays, news: passes(site, ['ovh1'], [guest(101, 'ovh2'), guest(102, 'ovh2'), stays]) };
}

test('the guests of a removed node share one alert, which names their folder and offers no start', () => {
  const { news } = withRemovedNode();
  expect(news).toMatchObject([{ node: 'ovh2', guests: [{ vmid: 101 }, { vmid: 102 }] }]);
  expect(news[0]?.text).toMatch(/\/etc\/pve\/nodes\/ovh2.*may still run them/s);
  expect(news[0]?.text).not.toMatch(/start/i);
  expect([news[0]?.offers, news[0]?.advice?.command]).toEqual([undefined, undefined]);
});

test.each([
  ['all run again', [guest(101, 'ovh1', 'running'), guest(102, 'ovh1', 'running')], 'ends', undefined],
  ['one stays stopped on its new node', [guest(101, 'ovh1', 'running'), guest(102, 'ovh1', 'stopped')], 'ends', true],
  ['their configs are deleted', [], 'ends', true],
  ['one is still left', [guest(101, 'ovh1', 'running'), guest(102, 'ovh2')], 'goes-on', undefined],
])('their alert is resolved only with proof when %s', (_, guests, phase, unseen) => {
  const { site, stays } = withRemovedNode();
  expect(passes(site, ['ovh1'], [...guests, stays]).map((one) => [one.phase, one.unseen])).toEqual([[phase, unseen]]);
});
