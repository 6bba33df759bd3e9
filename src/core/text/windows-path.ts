/** The beginning of `D:\Shares\a.xlsx`, `D:/Shares/a.xlsx` or `\\fs01\Shares\a.xlsx`. */
export const WINDOWS_PATH = /^(?:[a-z]:[\\/]|\\\\[\w.-]+\\)/i;
