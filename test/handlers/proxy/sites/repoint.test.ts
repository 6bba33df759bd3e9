import { expect, test } from 'vitest';
import type { WebSite } from '../../../../src/core/node-program/nodes.ts';
import { type Around, defaults, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';

/** `proxy add` for a name that is published. The site leads to CT 110, and is to lead to CT 103. */

const template = (text: string, https = true) => ({ text, sha256: text, https });
const templates = {
  office: template('allow 10.0.0.0/8;'),
  password: template('auth_basic "x";'),
  plain: template('listen 80;', false),
};
const proxy = { vmid: 117, template: template('open;'), templates, addresses: ['203.0.113.10'] };
const OLD = { guest: 110, owner: 'BC:24:11:00:01:10', address: '10.1.0.110', port: 80 };
const SITE = { domain: 'example.org', aliases: ['www.example.org'], ...OLD, marker: 'bascule:r-1', https: true };

/** `madeFrom` is the text of the template that gives the present file. DNS leads to a CDN. */
const around = (madeFrom: string | undefined, site: Partial<WebSite> = {}): Around => ({
  defaults: { ...defaults, proxy },
  nodes: fakeNodes(['ovh2'], {
    webSites: async () => ({ sites: [{ ...SITE, edited: false, ...site }], names: [] }),
    hasExactSite: async ({ args }) => args.template === madeFrom && args.address === (site.address ?? OLD.address),
    checkReach: async () => ({ addresses: ['198.51.100.7'], open: true }),
    dryRun: async () => ({ would: [] }),
  }),
});
const WANTED = { domain: 'www.example.org', vmid: '103', port: '8080' };
const plan = (seen: Around, more = {}) => planOf('proxy add', { ...WANTED, ...more }, fourNodes(), seen);
const refusal = (seen: Around, more = {}) => refusalOf('proxy add', { ...WANTED, ...more }, fourNodes(), seen);

test('proxy add points a site at another guest and port, keeps its certificate and template, and can undo it', async () => {
  const { steps, risks, title, guests } = await plan(around(templates.office.text));
  const { domain, aliases, marker } = SITE;
  const kept = { domain, aliases, marker, https: true, template: templates.office.text };
  expect(steps).toMatchObject([
    {
      call: { verb: 'proxy.site', args: { ...kept, guest: 103, address: '10.1.0.103', port: 8080 } },
      undo: [{ call: { verb: 'proxy.site', args: { ...kept, ...OLD } } }],
    },
  ]);
  expect([title, risks]).toEqual(['Point example.org, www.example.org to port 8080 of CT 103 robotoff', []]);
  expect(guests?.map(({ vmid, actions }) => [vmid, actions.map(({ action }) => action)])).toEqual([
    [103, ['proxy.add']],
    [110, ['proxy.remove']],
    [117, []],
  ]);
});

test('a site is also taken from a guest that is gone, but not from one that the asker may not see', async () => {
  expect((await plan(around('open;', { guest: 199 }))).intent['before']).toMatchObject({ guest: null });
  const hidden = { ...around('open;'), sees: (vmid: number) => vmid !== 110 };
  expect((await refusal(hidden)).why).toContain('that you may not see');
});

test('where no template gives its file, only one that alone fits is taken unasked', async () => {
  expect((await refusal(around(undefined))).next).toContain('template:default or template:office');
  const made = await plan(around(undefined, { password: true, edited: true }));
  expect([made.intent['password'], made.risks.map(({ code }) => code)]).toEqual([true, ['edited-by-hand']]);
});

test('another template is a danger, and may not change the certificate', async () => {
  const seen = around(templates.password.text, { password: true });
  const { risks, steps } = await plan(seen, { template: 'default' });
  expect(risks.map(({ code }) => code)).toEqual(['password-ends', 'other-template']);
  expect(steps[0]?.undo).toMatchObject([{ call: { args: { template: templates.password.text } } }]);
  const { why, next } = await refusal(seen, { template: 'plain' });
  expect(why).toContain('does not keep the certificate');
  expect(next).toMatch(/proxy remove.*example\.org/);
});

test('the same target and further names are refused', async () => {
  const same = around('open;', { guest: 103, owner: 'BC:24:11:00:01:03', address: '10.1.0.103', port: 8080 });
  expect((await refusal(same)).why).toBe('The site leads to 10.1.0.103:8080 already');
  expect((await refusal(around('open;'), { domain: 'example.org,a.example.org' })).why).toContain('published already');
});
