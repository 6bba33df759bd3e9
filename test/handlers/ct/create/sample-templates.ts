import { all, type Given, world } from '../../../support/commands/scenario.ts';
import { right } from './scenario.ts';

export const DEBIAN = 'debian-13-standard_13.1-2_amd64';
export const ALPINE = 'alpine-3.22-default_1_amd64';
export const volid = (name: string, storage = 'local') => `${storage}:vztmpl/${name}.tar.zst`;
export const templates =
  (...names: readonly string[]): Given =>
  ({ world }) => {
    world.templates['ovh1'] = names.map((name) => ({ name, storage: 'local', volid: volid(name) }));
  };
export const offered = (...names: readonly string[]) =>
  all(
    right('Datastore.AllocateTemplate'),
    world({ offered: names.map((name) => ({ name, file: `${name}.tar.zst`, from: 'mirror.example' })) }),
  );
