/**
 * Runs a Containerfile without a container engine. Each stage is a folder that stands for its root directory, and the
 * base image is this machine's Node.js and npm. Whatever this cannot imitate is an error.
 */
import { execFileSync, spawn } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, matchesGlob, relative, resolve } from 'node:path';
import { watchProgram, type RunningProgram } from './process.ts';

export interface Image {
  readonly root: string;
  readonly env: Record<string, string>;
  workdir: string;
  user?: { readonly uid: number; readonly gid: number };
  entrypoint: readonly string[];
  cmd: readonly string[];
}

interface Build {
  readonly context: string;
  readonly folder: string;
  readonly stages: Map<string, Image>;
}

/** Returns where a path of an image is on this machine. */
export const pathIn = ({ root, workdir }: Image, path: string): string =>
  join(root, resolve(workdir, path));

function parse(pattern: RegExp, text: string): string[] {
  const match = pattern.exec(text);
  if (!match) throw new Error(`Expected ${pattern}; got "${text}".`);
  return match.slice(1);
}

const instructions: Record<string, (image: Image, text: string, build: Build) => unknown> = {
  WORKDIR(image, text) {
    image.workdir = resolve(image.workdir, parse(/^([\w./-]+)$/, text)[0]);
    mkdirSync(pathIn(image, '.'), { recursive: true });
  },
  ENV(image, text) {
    for (const pair of text.split(' ')) {
      const [name, value] = parse(/^(\w+)=([\w./-]*)$/, pair);
      image.env[name] = value.startsWith('/') ? pathIn(image, value) : value;
    }
  },
  COPY(image, text, { context, stages }) {
    const [stage, names, target] = parse(/^(?:--from=(\w+) )?(?!-)([\w./ -]+) ([\w./-]+)$/, text);
    const isIncluded = stage === undefined ? readIgnoreFile(context) : undefined;
    for (const name of names.split(' ')) {
      const source = join(
        stage === undefined ? context : stages.get(stage).root,
        resolve('/', name),
      );
      if (!existsSync(source) || isIncluded?.(source) === false)
        throw new Error(`${name} is missing or ignored.`);
      const isIntoFolder = /(^\.|\/)$/.test(target) && !statSync(source).isDirectory();
      const copy = pathIn(image, isIntoFolder ? join(target, basename(name)) : target);
      cpSync(source, copy, { recursive: true, verbatimSymlinks: true, filter: isIncluded });
    }
  },
  async RUN(image, text) {
    if (/[\s=<>'"]\/|\.\.|~/.test(` ${text}`) || /^[-[]/.test(text))
      throw new Error('Only a shell command without flags and with paths inside WORKDIR can run.');
    const program = launch(image, ['sh', '-c', text], npmSettings());
    if ((await program.ended) !== 0) throw new Error(program.output());
  },
  USER(image, text) {
    const [uid, gid] = parse(/^(\d+):(\d+)$/, text).map(Number);
    // Only root can become another user.
    if (process.getuid() === 0) image.user = { uid, gid };
  },
  EXPOSE: (_, text) => parse(/^\d+$/, text),
  ENTRYPOINT: (image, text) => (image.entrypoint = JSON.parse(text)),
  CMD: (image, text) => (image.cmd = JSON.parse(text)),
};

/** Builds the last stage of a Containerfile in `folder`, which other users must be able to enter. */
export async function buildImage(text: string, context: string, folder: string): Promise<Image> {
  const build: Build = { context, folder, stages: new Map() };
  const args = new Map<string, string>();
  let image: Image | undefined;
  const lines = text
    .replaceAll(/^\s*#.*\n/gm, '')
    .replaceAll('\\\n', '')
    .split('\n');
  for (const line of lines.filter((one) => one.trim() !== ''))
    try {
      const [name, rest] = parse(/^(\w+) +(.+)$/, line);
      if (name === 'ARG' && !image) args.set(...parse(/^(\w+)=(\S+)$/, rest));
      else if (name === 'FROM')
        image = startStage(
          rest.replaceAll(/\$\{(\w+)\}/g, (_, arg) => args.get(arg)),
          build,
        );
      else if (image && Object.hasOwn(instructions, name))
        await instructions[name](image, rest, build);
      else throw new Error('This instruction is not supported here.');
    } catch (error) {
      throw new Error(`${line}: ${error.message}`, { cause: error });
    }
  return image;
}

/** Starts the image's ENTRYPOINT and CMD, with no variables but the image's. */
export const startImage = (image: Image): RunningProgram =>
  launch(image, [...image.entrypoint, ...image.cmd], {});

function launch(image: Image, [command, ...args]: readonly string[], env: object): RunningProgram {
  const options = { cwd: pathIn(image, '.'), env: { ...env, ...image.env }, ...image.user };
  return watchProgram(spawn(command, args, options), command);
}

function startStage(text: string, { folder, stages }: Build): Image {
  const [major] = process.versions.node.split('.');
  const [name] = parse(new RegExp(`^\\S*\\bnode:${major}-slim(?: AS (\\w+))?$`), text);
  const programs = join(folder, 'bin');
  if (!existsSync(programs)) {
    // A copy, because USER may be unable to reach the original.
    cpSync(process.execPath, join(programs, 'node'));
    const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
    symlinkSync(realpathSync(npm), join(programs, 'npm'));
  }
  const root = join(folder, `stage-${stages.size}`);
  const env = {
    PATH: `${programs}:/usr/bin:/bin`,
    HOME: join(root, 'root'),
    TMPDIR: join(root, 'tmp'),
  };
  for (const path of [env.HOME, env.TMPDIR]) mkdirSync(path, { recursive: true });
  const image = { root, env, workdir: '/', entrypoint: [], cmd: [] };
  stages.set(name ?? String(stages.size), image);
  return image;
}

/** Returns a test for the files of a build context. */
function readIgnoreFile(context: string): (path: string) => boolean {
  const file = join(context, '.dockerignore');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const patterns = lines
    .filter((line) => /^[^#]/.test(line))
    .flatMap((line) => parse(/^([\w.*][\w.*/-]*)$/, line));
  return (path) =>
    !patterns.some((pattern) => matchesGlob(relative(context, path), `${pattern}{,/**}`));
}

/** The variables with which npm reaches this machine's registry, and the packages that it has already downloaded. */
function npmSettings(): object {
  const network =
    /^(npm_config_(registry|userconfig|cafile|cache)|(https?|no)_proxy|NODE_EXTRA_CA_CERTS)$/i;
  return {
    npm_config_userconfig: join(homedir(), '.npmrc'),
    npm_config_cache: join(homedir(), '.npm'),
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => network.test(name))),
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
}
