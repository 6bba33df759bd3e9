import { destroyContainer } from '../guest/destroy/command.ts';

export const ctDestroy = destroyContainer;
