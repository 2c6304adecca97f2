declare const MESSAGE: string;

export const handler = async (): Promise<string> => MESSAGE;
