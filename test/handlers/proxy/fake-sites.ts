import type { DomainReach, WebSite, WebSites } from '../../../src/core/node-program/nodes.ts';
import { type Around, defaults } from '../../support/commands/call-command.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';

const TEMPLATE = 'server { server_name {domain}; proxy_pass http://{address}:{port}; }\n';
export const proxy = {
  vmid: 117,
  template: { text: TEMPLATE, sha256: 'a'.repeat(64), https: true },
  addresses: ['203.0.113.10'],
};
export const site: WebSite = {
  domain: 'wiki.example.org',
  guest: 103,
  owner: 'BC:24:11:00:01:03',
  address: '10.1.0.103',
  port: 8080,
  marker: 'bascule:r-1',
  https: true,
  edited: false,
};
export interface Seen {
  readonly sites?: readonly WebSite[];
  readonly names?: WebSites['names'];
  readonly reached?: Partial<DomainReach>;
  readonly rules?: object;
}

export const around = ({ sites = [], names = [], reached = {}, rules }: Seen = {}): Around => ({
  defaults: { ...defaults, proxy: { ...proxy, ...rules } },
  nodes: fakeNodes(['ovh2'], {
    webSites: async () => ({ sites, names }),
    checkReach: async () => ({ addresses: ['203.0.113.10'], open: true, ...reached }),
    dryRun: async () => ({ would: [] }),
  }),
});

export const wanted = { domain: 'wiki.example.org', vmid: '103', port: '8080' };
