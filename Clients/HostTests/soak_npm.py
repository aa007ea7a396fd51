"""The npm tarball, installed in a project: by `import`, by `require`, in Jest and in webpack."""

import shutil

from javascript import PACKAGE, JavaScriptTest
from support import DLOCK, ROOT


class TarballTest(JavaScriptTest):
    node = "node"

    def setUp(self):
        super().setUp()
        self.node = self.program(self.node)
        npm = self.program("npm")
        self.environment["npm_config_cache"] = str(self.folder / "npm")
        self.run_to_end(ROOT / "scripts/lib/make-npm-tarball.sh", self.folder)
        [tarball] = self.folder.glob("*.tgz")
        (self.folder / "package.json").write_text("{}")
        self.run_to_end(npm, "install", "--offline", "--no-audit", tarball)

    def test_import(self):
        self.copy_programs("imports.mjs", "work.mjs")
        self.expect_locks_to_work(self.node, "imports.mjs")

    def test_require(self):
        self.copy_programs("requires.cjs", "work.mjs")
        self.expect_locks_to_work(self.node, "requires.cjs")

    def test_jest_with_its_default_settings(self):
        jest = self.program(".build-tools/jest/usr/share/nodejs/jest/bin/jest.js")
        self.copy_programs("jest.test.js")
        self.environment["TMPDIR"] = str(self.folder)

        def start_jest(name):
            self.environment["LOCK_NAME"] = name
            return [self.start(self.node, jest)]

        self.expect_turns(2, start_jest)

    def test_webpack_builds_without_a_warning(self):
        modules = ROOT / ".build-tools/webpack/usr/share/node_modules"
        if not modules.exists():
            self.skipTest("webpack is not installed")
        self.copy_programs("webpack.cjs", "imports.mjs", "requires.cjs", "work.mjs")
        for entry in "imports.mjs", "requires.cjs":
            build = self.run_to_end("env", f"NODE_PATH={modules}", self.node, "webpack.cjs", entry)
            self.assertEqual(build.output(), "webpack compiled successfully")
        shutil.rmtree(self.folder / "node_modules" / PACKAGE)
        self.install_packaged_dlock()
        for bundle in "dist/imports.mjs.cjs", "dist/requires.cjs.cjs":
            self.expect_locks_to_work(self.node, bundle)
            self.expect_lock_without_dlock_on_path(self.node, bundle)

    def test_a_bundle_of_the_commonjs_module_finds_a_dlock_in_bin_beside_it(self):
        self.copy_programs("requires.cjs", "work.mjs")
        self.run_to_end(self.program("esbuild"), "requires.cjs", "--bundle", "--platform=node", "--outfile=dist/bundle.cjs")
        (self.folder / "dist/bin").mkdir()
        (self.folder / "dist/bin/dlock").symlink_to(DLOCK)
        self.expect_lock_without_dlock_on_path(self.node, "dist/bundle.cjs")

    def test_require_finds_the_packaged_dlock(self):
        self.copy_programs("requires.cjs", "work.mjs")
        self.install_packaged_dlock()
        self.expect_lock_without_dlock_on_path(self.node, "requires.cjs")


class TarballInNode18Test(TarballTest):
    """The oldest Node that the package supports. It cannot `require` an ES module."""

    node = ".build-tools/node18/bin/node"
