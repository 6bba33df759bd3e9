import { describe, expect, test } from 'vitest';
import { PVE_VERSIONS } from '../../../support/setup/extent.ts';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, openWithVmSources } from './vm-world.ts';

describe.each(PVE_VERSIONS)('vm create on %s', (pve) => {
  test.each(['debian-13', 'docker'])(
    'a VM from %s gets the typed settings, and quotas see its sockets',
    async (image) => {
      const world = await openWithVmSources({ pve });
      await world.oscar.says(`vm create builder image:${image} balloon:4G`);
      await world.oscar.reads('4 GiB is more than');
      const card = await approve(
        world,
        `vm create builder image:${image} balloon:1G sockets:2 cpu:HOST agent:default rate:5 onboot:no`,
      );
      expect(card).toMatch(/live migration.*Sockets: 2/s);
      expect(await endOfRun(world)).toMatchObject({ state: 'done', plan: { guests: [{ sizes: { cores: 4 } }] } });
      const { config } = world.guest(202)!;
      expect(config).toMatchObject({
        balloon: 1024,
        sockets: 2,
        cpu: 'host',
        onboot: 0,
        net0: expect.stringContaining('rate=5'),
      });
      expect(config['agent']).toBeUndefined();
    },
  );
});
