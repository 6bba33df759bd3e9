import { destroyVm } from '../guest/destroy/command.ts';

export const vmDestroy = destroyVm;
