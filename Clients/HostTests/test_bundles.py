"""Minified bundles from esbuild, which run where no file of the client is."""

import shutil

from javascript import CLIENT, PACKAGE, JavaScriptTest


class BundleTest(JavaScriptTest):
    def bundle(self, output, *options):
        self.copy_programs("imports.mjs", "work.mjs")
        modules = self.folder / "node_modules"
        shutil.copytree(CLIENT, modules / PACKAGE)
        esbuild = [self.program("esbuild"), "--bundle", "--minify", "--platform=node", "--log-level=warning"]
        build = self.run_to_end(*esbuild, *options, f"--outfile={output}", "imports.mjs")
        self.assertEqual(build.output(), "", "esbuild warns")
        shutil.rmtree(modules)
        return output

    def test_an_es_module(self):
        self.expect_locks_to_work(self.program("node"), self.bundle("bundle.mjs", "--format=esm"))

    def test_commonjs(self):
        self.expect_locks_to_work(self.program("node"), self.bundle("bundle.cjs", "--format=cjs"))

    def test_a_bundle_finds_the_packaged_dlock_beside_it(self):
        bundles = [self.bundle("dist/bundle.mjs", "--format=esm"), self.bundle("dist/bundle.cjs", "--format=cjs")]
        self.install_packaged_dlock()
        for bundle in bundles:
            self.expect_lock_without_dlock_on_path(self.program("node"), bundle)

    def test_helpers_that_the_bundler_adds(self):
        # These options make functions call helpers of the bundle, which another thread would lack.
        bundle = self.bundle("bundle.cjs", "--format=cjs", "--keep-names", "--target=es2020")
        self.expect_locks_to_work(self.program("node"), bundle)
