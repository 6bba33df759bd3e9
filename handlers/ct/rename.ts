import { renameContainer } from '../guest/rename.ts';

export const ctRename = renameContainer;
