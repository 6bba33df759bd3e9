import { isIP } from 'node:net';
import { z } from 'zod';
import { MAX_UNITS_PER_CONTAINER, SYSTEMD_UNIT_NAME } from '../core/systems/systemd-units.ts';
import { GUEST_CHECKS } from '../core/systems/systems.ts';
import { parseWebAddress } from '../core/systems/web-probes.ts';
import { viaProxySetting } from './schema-connection.ts';
import { longDurationSetting } from './syntax/durations.ts';
import { quantitySetting } from './syntax/quantities.ts';
import { secretSetting } from './syntax/secret.ts';

const nonEmptyText = z.string().trim().min(1);

const kubernetes = z
  .strictObject({
    url: z
      .url({ protocol: /^https$/, error: 'must be an address that begins with https://' })
      .refine((url) => !/[@?#]/.test(url), 'must be without a user, a password, ? and #')
      .describe('Address of its API: https://k8s.example:6443'),
    token: secretSetting('Token of a read-only service account.').refine(
      (token) => /^[\x21-\x7e]{16,}$/.test(token),
      'must have at least 16 characters, and no blanks or line breaks',
    ),
    ca: nonEmptyText.optional().describe('Path of the certificate of its CA. Default: the CAs of this machine.'),
    viaProxy: viaProxySetting,
    namespaces: z
      .array(z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'must be lower-case letters, digits and dashes'))
      .min(1)
      .max(50)
      .optional()
      .describe('Only pods of these namespaces. Default: all, or the token’s own if it may see no others.'),
  })
  .describe('A Kubernetes cluster that the bot monitors. It changes nothing there.');

const backups = z
  .strictObject({
    elsewhere: z
      .record(
        z
          .string()
          .regex(
            /^(etc|etc-pve|etcd|store|(ceph|key)(\/.+)?)$/,
            'must be etc, etc-pve, etcd, store, ceph, ceph/POOL, key or key/STORAGE',
          ),
        nonEmptyText.max(200),
      )
      .default({})
      .describe(
        'Notes on where you keep backups that the bot cannot see. Write no secrets. The keys are etc, etc-pve, etcd, store, ceph, ceph/POOL, key or key/STORAGE.',
      ),
    storeGuest: z
      .int()
      .min(100)
      .optional()
      .describe('The guest that holds the bot’s store. Its backups count as those of the store.'),
  })
  .describe('Backups of what Proxmox does not back up.');

const serviceRule = z
  .strictObject({
    guests: z
      .array(z.union([z.int().min(100), nonEmptyText]))
      .default([])
      .describe('Containers by number or name.'),
    tags: z.array(nonEmptyText.toLowerCase()).default([]).describe('All containers with one of these tags.'),
    units: z
      .array(z.string().regex(SYSTEMD_UNIT_NAME, 'must be the name of one unit, such as nginx or postgresql@15-main'))
      .min(1)
      .max(MAX_UNITS_PER_CONTAINER)
      .describe('Units of systemd that must run in each of them: nginx, postgresql@15-main, backup.timer.'),
  })
  .refine(({ guests, tags }) => guests.length + tags.length > 0, 'must name guests or tags');

const tagSettings = z.strictObject({
  ignore: z.array(z.enum(GUEST_CHECKS)).default([]).describe('What is not checked for guests with this tag.'),
  diskFull: quantitySetting('%', z.int().min(50).max(99))
    .optional()
    .describe('Overrides watch.diskFull for guests with this tag.'),
  copyTooOld: longDurationSetting(
    'Maximum age of a copy made by syncoid or zfs send. Default: derived from how often it is renewed.',
  ).optional(),
});

const webAddress = nonEmptyText
  .refine((address) => !/[@?#]/.test(address), {
    error: 'must be without a user, a password, ? and #: a site that asks for a login counts as up',
    abort: true,
  })
  .refine(
    (address) => parseWebAddress(address) !== undefined,
    'must look like https://shop.example.org or 10.1.0.104:5432',
  )
  .describe('https://…, http://… or host:port. Its path is never shown.');

const web = z
  .record(
    z.string().regex(/^[A-Za-z0-9][\w.-]{0,62}$/, 'must be a name of letters, digits, dots and dashes'),
    z.union([
      webAddress,
      z.strictObject({
        address: webAddress,
        guest: z.int().min(100).optional().describe('Number of the guest behind it.'),
      }),
    ]),
  )
  .refine((addresses) => Object.keys(addresses).length <= 200, 'must not name more than 200 addresses')
  .describe('Named web sites and ports to monitor. The sites of house.proxy are monitored automatically.');

/** The block `systems:` of a cluster. It holds only what the bot cannot find by itself. */
export const systemsSchema = z
  .strictObject({
    ignore: z
      .array(nonEmptyText)
      .default([])
      .describe(
        'What raises no alerts: a whole system such as vpn, or the key of one item, such as network/ovh1/bond0.',
      ),
    byTag: z
      .record(z.string().regex(/^[a-z0-9_][a-z0-9_+.-]*$/, 'must be a tag of Proxmox, in lower case'), tagSettings)
      .default({})
      .describe('Exceptions for guests, by tag. A tag such as ignore-space needs no entry.'),
    peers: z
      .record(nonEmptyText, nonEmptyText)
      .default({})
      .describe('Names of VPN peers, by their WireGuard public key or OpenVPN common name.'),
    mustAnswer: z
      .record(
        nonEmptyText,
        nonEmptyText.refine((address) => isIP(address) !== 0, 'must be an IP address, without a name or a /mask'),
      )
      .refine((addresses) => Object.keys(addresses).length <= 16, 'must not name more than 16 addresses')
      .default({})
      .describe('Named addresses that every node must be able to ping, such as a switch or the SAN.'),
    web: web.default({}),
    services: z.array(serviceRule).default([]).describe('Services in containers that must run. No others are checked.'),
    kubernetes: kubernetes.optional(),
    backups: backups.prefault({}),
  })
  .describe('Ceph, SAN, network, VPN and Kubernetes: what the bot cannot find by itself.');
