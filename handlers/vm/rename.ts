import { renameVm } from '../guest/rename.ts';

export const vmRename = renameVm;
