import { join } from 'node:path';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** `house.proxy` of the simulated cluster. */
export const PROXY = {
  vmid: 101,
  template: join(import.meta.dirname, '../../../adapters/simulator/demo-site.conf'),
  addresses: ['203.0.113.10'],
};

/** Where the proxy has the site of wiki.example.org. */
export const SITE = 'etc/nginx/conf.d/bascule-wiki.example.org.conf';
export const siteFile = (world: World) => join(world.simulator.files(101), SITE);

export const openWithProxy = (more = {}) =>
  openTestWorld({ ssh: true, cluster: { house: { proxy: { ...PROXY, ...more } } } });
