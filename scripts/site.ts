/**
 * `npm run site` builds the manual and the reference of both libraries into dist-site. TypeDoc reads the
 * built package's types, and mkdocstrings reads the Python sources. These tools are installed into node_modules/.cache on first use.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gatherPages, navigationOf } from './site/pages.ts'
import { REDIRECT_SCRIPT, writeRedirects } from './site/redirects.ts'

const NODE_TOOLS = { typedoc: '0.28.20', 'typedoc-plugin-markdown': '4.14.1', typescript: '6.0.2' }

const PYTHON_PAGE = `# Python reference

Most programs need only [train][grapevine.train], [load_policy][grapevine.load_policy] and [Policy][grapevine.Policy].

::: grapevine

## Stable-Baselines3

::: grapevine.sb3.Swarm
`

const root = join(import.meta.dirname, '..')
const tools = join(root, 'node_modules/.cache/site')
const pages = join(tools, 'pages')
const isWindows = process.platform === 'win32'
const python = join(tools, 'venv', isWindows ? 'Scripts/python.exe' : 'bin/python')

function run(program: string, ...words: string[]): void {
  execFileSync(program, words, { cwd: tools, stdio: 'inherit', shell: isWindows && program === 'npm' })
}

function writeJson(name: string, value: object): void {
  writeFileSync(join(tools, name), JSON.stringify(value))
}

function installTools(): void {
  mkdirSync(tools, { recursive: true })
  writeJson('package.json', { private: true, dependencies: NODE_TOOLS })
  run('npm', 'install', '--silent', '--no-audit', '--no-fund')
  if (!existsSync(python)) run(isWindows ? 'python' : 'python3', '-m', 'venv', 'venv')
  run(python, '-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', '-r', join(root, 'scripts/site/requirements.txt'))
}

function writeReferences(): void {
  const entryPoints = ['index', 'policy'].map((name) => `../../../dist/lib/${name}.d.ts`)
  writeJson('tsconfig.json', {
    files: entryPoints,
    compilerOptions: { module: 'nodenext', strict: true, skipLibCheck: true, types: ['node'] },
  })
  writeJson('typedoc.json', {
    entryPoints,
    name: 'TypeScript reference',
    plugin: ['typedoc-plugin-markdown'],
    out: 'pages/typescript',
    readme: 'none',
    parametersFormat: 'table',
    useCodeBlocks: true,
    useHTMLEncodedBrackets: true,
    hidePageHeader: true,
    disableSources: true,
    excludeExternals: true,
    validation: false,
  })
  run(process.execPath, 'node_modules/typedoc/bin/typedoc')
  writeFileSync(join(pages, 'python.md'), PYTHON_PAGE)
}

function buildSite(): void {
  const options = {
    extensions: [join(root, 'scripts/site/parameters.py')],
    show_source: false,
    show_root_toc_entry: false,
    separate_signature: true,
    show_signature_annotations: true,
    merge_init_into_class: true,
    show_if_no_docstring: true,
    filters: ['!^_'],
  }
  const references = [
    { Python: 'python.md' },
    { 'grapevine-rl': 'typescript/index/README.md' },
    { 'grapevine-rl/policy': 'typescript/policy/README.md' },
  ]
  writeFileSync(join(pages, 'wrap.css'), '.language-sh code, .language-bash code { white-space: pre-wrap }\n')
  // JSON is valid YAML.
  writeJson('mkdocs.yml', {
    site_name: 'Grapevine',
    docs_dir: pages,
    site_dir: join(root, 'dist-site'),
    theme: { name: 'material', font: false, palette: { primary: 'deep purple' }, features: ['content.code.copy'] },
    nav: ['README.md', ...navigationOf(readFileSync(join(root, 'docs/README.md'), 'utf8')), { 'API reference': references }],
    validation: { omitted_files: 'ignore', anchors: 'warn' },
    markdown_extensions: [{ 'pymdownx.highlight': { pygments_lang_class: true } }, 'pymdownx.superfences', { toc: { permalink: true } }],
    extra_css: ['wrap.css'],
    extra_javascript: [REDIRECT_SCRIPT],
    // Splitting at punctuation lets a search for load_policy find grapevine.load_policy(path).
    plugins: [
      { search: { separator: '[\\s\\-.,:=()\\[\\]"/]+' } },
      { mkdocstrings: { handlers: { python: { paths: [join(root, 'src/python')], options } } } },
    ],
    use_directory_urls: false,
  })
  run(python, '-m', 'mkdocs', 'build', '--strict')
}

installTools()
rmSync(pages, { recursive: true, force: true })
gatherPages(root, pages)
writeRedirects(pages)
writeReferences()
buildSite()
console.log(
  `To read and search the site, run: ${isWindows ? 'python' : 'python3'} -m http.server --bind 127.0.0.1 --directory "${join(root, 'dist-site')}"`,
)
