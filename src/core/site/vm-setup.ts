import { hash } from 'node:crypto';
import { MINUTE } from '../basics/time-units.ts';

/**
 * Only `script.run` reaches a VM, so nodes list its setup scripts beside the site's own. No name of those has an
 * underscore, which keeps the two apart.
 */

/** A script may take this long, since packages come over the network. */
export const SETUP_MINUTES = 20;

/** Cloud-init holds the package manager at the first boot. Only its end counts: it also exits with 2 for mere warnings. */
export const CLOUD_INIT_WAIT = {
  name: 'wait_for_cloud-init',
  text: '#!/bin/sh\ncloud-init status --wait\nexit 0\n',
  seconds: 15 * MINUTE,
};

/** Nodes take no dot in a name. The hash keeps `a.b` apart from `a_b`. */
export function listedSetupScript(name: string, text: string): typeof CLOUD_INIT_WAIT {
  const listed = name.includes('.') ? `${name.replaceAll('.', '_')}_${hash('sha256', name).slice(0, 8)}` : name;
  return { name: `setup_${listed}`, text, seconds: SETUP_MINUTES * MINUTE };
}
