// @ts-nocheck: tests pass wrong types on purpose.
// Which dlock a project runs, if the option `dlock` names none.

import assert from "node:assert/strict";
import { chmodSync, cpSync, mkdirSync, readFileSync, realpathSync, renameSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { CLIENT_VERSION } from "../src/version.js";
import { DLOCK, IS_DENO, MODULE, run, sayHello, storeTest } from "./support.js";

const PACKAGE = "swift-distributed-locks";
const PLATFORM = `${PACKAGE}-${process.platform}-${process.arch}`;
const ON_PATH = "path/dlock";
const PACKAGED = `node_modules/${PLATFORM}/bin/dlock`;
const BESIDE = `node_modules/${PACKAGE}/bin/dlock`;
const MANIFEST = JSON.stringify({ dependencies: { [PACKAGE]: "*", [PLATFORM]: "*" } });

/** A project after the installation of both tarballs. Its PATH has only the folder `path`. */
class Project {
    constructor(store) {
        this.store = store;
        this.folder = realpathSync(store.folder);
        for (const name of ["package.json", "mod.js", "src"]) {
            const source = fileURLToPath(new URL(name, MODULE));
            cpSync(source, join(this.folder, "node_modules", PACKAGE, name), { recursive: true });
        }
        this.write("package.json", MANIFEST);
        const platform = { name: PLATFORM, version: CLIENT_VERSION };
        this.write(`node_modules/${PLATFORM}/package.json`, JSON.stringify(platform));
        this.addDlock(PACKAGED);
    }

    write(name, text) {
        const path = join(this.folder, name);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, text, { mode: 0o700 });
    }

    /** The real dlock, which claims this version, and notes that it has been chosen. The client ignores its `hello`. */
    addDlock(name, version = CLIENT_VERSION) {
        const lines = [
            "#!/bin/sh",
            `if [ "$1" = --version ]; then echo ${version}; exit; fi`,
            `echo ${name} >"${this.folder}/chosen"`,
            sayHello({ version }),
            `PATH='${process.env.PATH}' exec "${DLOCK}" "$@"`,
        ];
        this.write(name, lines.join("\n"));
    }

    /** Moves the packages as pnpm does, and links them from the `node_modules` of the folder `app`. */
    linkPackages(app) {
        for (const name of [PACKAGE, PLATFORM]) {
            const real = join(this.folder, "node_modules/.pnpm", name, "node_modules", name);
            mkdirSync(dirname(real), { recursive: true });
            renameSync(join(this.folder, "node_modules", name), real);
            mkdirSync(join(this.folder, app, "node_modules"), { recursive: true });
            symlinkSync(real, join(this.folder, app, "node_modules", name));
        }
        this.write(`${app}/package.json`, MANIFEST);
    }

    /** Returns the dlock that a program runs, or the message of its error. Deno may run only `permitted`. */
    async choice(permitted, { app = ".", flags = [] } = {}) {
        const source = `
            import { Locks } from "${PACKAGE}";
            await new Locks("${this.store.url}").withLock("a", () => {}).catch((error) => console.log(error.message));`;
        this.write(`${app}/app.mjs`, source);
        // Deno's `spawn` gives all permissions to a Deno that is started without any.
        const permission = `--allow-run=${["/bin/true", ...permitted].join(",")}`;
        const command = IS_DENO ? ["run", "--quiet", "--no-prompt", permission, ...flags] : [];
        const env = { PATH: join(this.folder, "path") };
        const error = await run(process.execPath, [...command, "app.mjs"], env, join(this.folder, app));
        return error || readFileSync(join(this.folder, "chosen"), "utf8").trim();
    }
}

storeTest("the package's own dlock comes first, then that on PATH, then the packaged one", async (store) => {
    const project = new Project(store);
    assert.equal(await project.choice([PACKAGED]), PACKAGED);
    project.addDlock(ON_PATH);
    assert.equal(await project.choice(["dlock", PACKAGED]), ON_PATH);
    project.addDlock(BESIDE);
    assert.equal(await project.choice(["dlock", BESIDE], { flags: ["--allow-read"] }), BESIDE);
});

storeTest("an older dlock on PATH is skipped, and refused if there is no other", async (store) => {
    const project = new Project(store);
    project.addDlock(ON_PATH, "0.7.0");
    assert.equal(await project.choice(["dlock", PACKAGED]), PACKAGED);
    rmSync(join(project.folder, "node_modules", PLATFORM), { recursive: true });
    assert.match(await project.choice(["dlock"]), /^The dlock on PATH is too old: it has version 0\.7\.0/);
});

storeTest("a dlock without its execute bit is skipped, or the error names chmod", async (store) => {
    const project = new Project(store);
    project.addDlock(BESIDE);
    for (const name of [BESIDE, PACKAGED]) chmodSync(join(project.folder, name), 0o600);
    const choice = () => project.choice(["dlock", BESIDE, PACKAGED], { flags: ["--allow-read"] });
    assert.match(await choice(), /chmod \+x/);
    project.addDlock(ON_PATH);
    assert.equal(await choice(), ON_PATH);
});

storeTest("the packaged dlock is found through links, also in a workspace", async (store) => {
    const project = new Project(store);
    project.linkPackages("apps/web");
    assert.equal(await project.choice([PACKAGED], { app: "apps/web" }), PACKAGED);
});

if (IS_DENO) {
    storeTest("Deno runs the dlock that it may run, or names the permission", async (store) => {
        const project = new Project(store);
        const message = await project.choice([]);
        assert.ok(message.includes(`--allow-run=${project.folder}/${PACKAGED}.`), message);
        project.addDlock(ON_PATH, "0.7.0");
        assert.equal(await project.choice(["dlock"]), message);
        project.addDlock(ON_PATH);
        assert.equal(await project.choice(["dlock"]), ON_PATH);
        assert.equal(await project.choice([PACKAGED]), PACKAGED);
        assert.match(await project.choice([]), /--allow-run=dlock\./);
    });

    storeTest("Deno's permission may name a link or its target", async (store) => {
        const project = new Project(store);
        project.linkPackages(".");
        assert.equal(await project.choice([PACKAGED]), PACKAGED);
        assert.equal(await project.choice([realpathSync(join(project.folder, PACKAGED))]), PACKAGED);
    });
}
