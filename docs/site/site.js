// The contents of the site. docs/site/build copies the scripts of this folder to target/site-build and runs them there.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const docs = (...names) => names.map((name) => `docs/${name}.md`)

// The order of the sidebar and of llms.txt. Other pages in the root folder and in docs/ are added to "Project".
const CONTENTS = {
  Start: ['README.md', ...docs('choosing', 'locks', 'blocking', 'coming-from', 'testing', 'troubleshooting')],
  Recipes: docs('jobs', 'shedlock', 'leader-election', 'several-locks', 'permits', 'one-database', 'inbox', 'idempotency'),
  Fencing: docs('fencing', 'fence-operations', 'fencing-mysql', 'fencing-other-stores'),
  Frameworks: [
    ...docs('spring', 'spring-fencing', 'idempotency-spring', 'spring-properties', 'spring-integration'),
    ...docs('vertx', 'idempotency-vertx', 'quarkus'),
  ],
  Stores: ['redis', 'postgresql', 'mysql', 'jdbc', 'etcd', 'zookeeper', 'records', 'others', 'your-own'].map(
    (name) => `docs/stores/${name}.md`,
  ),
  Operations: docs('operate', 'rlock'),
  Reference: docs('options', 'observability', 'upgrading', 'spec'),
  Evidence: [
    ...docs('reliability'),
    ...['speed', 'model', 'mutations'].map((name) => `benchmarks/${name}/README.md`),
    'reactive-lock/integration-tests/upgrades/README.md',
  ],
  Project: [],
}

export const root = fileURLToPath(new URL('../..', import.meta.url))
export const read = (file) => readFileSync(join(root, file), 'utf8')

export const repository = read('pom.xml').match(/<url>(.+?)<\/url>/)[1]
export const siteUrl = (process.env.SITE_URL || '/').replace(/\/?$/, '/')

/** Returns the path of a page in the site, where a README is the index of its folder. */
export const sitePath = (file) => file.replace(/(^|\/)README\.md$/, '$1index.md')

const listed = Object.values(CONTENTS).flat()
const found = [
  ...readdirSync(root),
  ...readdirSync(join(root, 'docs'), { recursive: true }).map((file) => `docs/${file}`),
].filter((file) => file.endsWith('.md') && !file.includes('node_modules'))

export const missing = listed.filter((file) => !existsSync(join(root, file)))

export const sections = Object.entries({
  ...CONTENTS,
  Project: found.filter((file) => !listed.includes(file)).sort(),
}).map(([title, files]) => ({ title, pages: files.filter((file) => !missing.includes(file)).map(page) }))

export const pages = sections.flatMap((section) => section.pages)

function page(file) {
  const text = read(file)
  const title = text.match(/^# (.+)/m)?.[1].replaceAll('`', '') ?? file
  const introduction = text
    .replace(/^# .+/m, '')
    .trim()
    .split(/\n(?:\n|(?=[#|]|```|- ))/)[0]
  const summary = /^([#|<]|```|- )/.test(introduction)
    ? ''
    : introduction.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').replace(/\s+/g, ' ')
  return { file, path: sitePath(file), text, title, summary }
}
