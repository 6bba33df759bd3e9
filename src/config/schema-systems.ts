import { isIP } from 'node:net';
import { z } from 'zod';

const word = z.string().trim().min(1);

/** `systems:` of a cluster: only what the bot cannot find by itself. */
export const systems = z
  .strictObject({
    ignore: z
      .array(word)
      .default([])
      .describe(
        'What is gone or wanted so: a system such as vpn, or a key that system show names, such as network/ovh1/bond0.',
      ),
    peers: z
      .record(word, word)
      .default({})
      .describe('Names of VPN peers, by their WireGuard public key or OpenVPN common name.'),
    mustAnswer: z
      .record(
        word,
        word.refine((address) => isIP(address) !== 0, 'must be an IP address, without a name or a /mask'),
      )
      .refine((all) => Object.keys(all).length <= 16, 'must not name more than 16 addresses')
      .default({})
      .describe('Addresses that every node must reach by ping, by name: a switch, the SAN, another site.'),
  })
  .describe('Ceph, SAN, network, VPN and Kubernetes: what the bot cannot find by itself.');
