import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.data.Stat;

/**
 * Curator's locks, in a contest for one path. It is told what to do, and writes, as kazoolock.py does; see there. It has
 * the options --broken, --session SECONDS and --mode x (its mutex), s or w (the reader or the writer of its read/write lock),
 * pN (a semaphore of N permits), l (a candidate with its leader latch) or e (with its leader selector).
 */
public final class CuratorPeer {
    private static final int PATIENCE = 180;
    private static final long PID = ProcessHandle.current().pid();

    /** One of Curator's locks. */
    private interface Held {
        /** Waits for so many milliseconds at most. */
        boolean acquire(long patience) throws Exception;

        void release() throws Exception;

        /** The node of the holder; null if Curator does not tell. */
        String node() throws Exception;
    }

    /** A mutex that tells which node it has made. */
    private static final class Mutex extends InterProcessMutex implements Held {
        Mutex(CuratorFramework client, String path) {
            super(client, path);
        }

        @Override
        public boolean acquire(long patience) throws Exception {
            return acquire(patience, TimeUnit.MILLISECONDS);
        }

        @Override
        public String node() {
            return getLockPath();
        }
    }

    /** The reader or the writer of a read/write lock. */
    private static final class Side implements Held {
        private final InterProcessMutex side;

        Side(CuratorFramework client, String path, boolean isReader) {
            InterProcessReadWriteLock lock = new InterProcessReadWriteLock(client, path);
            side = isReader ? lock.readLock() : lock.writeLock();
        }

        @Override
        public boolean acquire(long patience) throws Exception {
            return side.acquire(patience, TimeUnit.MILLISECONDS);
        }

        @Override
        public void release() throws Exception {
            side.release();
        }

        @Override
        public String node() {
            return null;
        }
    }

    /** A permit of a semaphore. */
    private static final class Permit implements Held {
        private final InterProcessSemaphoreV2 semaphore;
        private Lease lease;

        Permit(CuratorFramework client, String path, int limit) {
            semaphore = new InterProcessSemaphoreV2(client, path, limit);
        }

        @Override
        public boolean acquire(long patience) throws Exception {
            lease = semaphore.acquire(patience, TimeUnit.MILLISECONDS);
            return lease != null;
        }

        @Override
        public void release() throws Exception {
            lease.close();
        }

        @Override
        public String node() {
            return null;
        }
    }

    /** A candidate of an election who leads from the end of the wait to its close. */
    private static final class Latch implements Held {
        private final CuratorFramework client;
        private final String path;
        private LeaderLatch latch;

        Latch(CuratorFramework client, String path) {
            this.client = client;
            this.path = path;
        }

        @Override
        public boolean acquire(long patience) throws Exception {
            latch = new LeaderLatch(client, path);
            latch.start();
            if (latch.await(patience, TimeUnit.MILLISECONDS)) {
                return true;
            }
            latch.close();
            return false;
        }

        @Override
        public void release() throws Exception {
            latch.close();
        }

        @Override
        public String node() {
            return null;
        }
    }

    /** A candidate who leads while a method of its own runs. */
    private static final class Selector implements Held {
        private final CuratorFramework client;
        private final String path;
        private LeaderSelector selector;
        private CountDownLatch done;
        private CountDownLatch ended;

        Selector(CuratorFramework client, String path) {
            this.client = client;
            this.path = path;
        }

        @Override
        public boolean acquire(long patience) throws Exception {
            CountDownLatch leads = new CountDownLatch(1);
            CountDownLatch done = new CountDownLatch(1);
            CountDownLatch ended = new CountDownLatch(1);
            this.done = done;
            this.ended = ended;
            selector = new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
                @Override
                public void takeLeadership(CuratorFramework client) throws Exception {
                    leads.countDown();
                    done.await();
                    ended.countDown();
                }
            });
            selector.start();
            if (leads.await(patience, TimeUnit.MILLISECONDS)) {
                return true;
            }
            selector.close();
            return false;
        }

        @Override
        public void release() throws Exception {
            done.countDown();
            ended.await();
            selector.close();
        }

        @Override
        public String node() {
            return null;
        }
    }

    private static final class Log {
        private final Path inside;
        private final Path ended;
        private final FileChannel file;

        Log(String path) throws IOException {
            inside = Path.of(path + ".inside");
            ended = Path.of(path + ".ended");
            file = FileChannel.open(Path.of(path), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }

        void line(Object... words) throws IOException {
            StringBuilder text = new StringBuilder();
            for (Object word : words) {
                text.append(text.length() == 0 ? "" : " ").append(word);
            }
            file.write(ByteBuffer.wrap(text.append("\n").toString().getBytes(StandardCharsets.UTF_8)));
        }

        void error(Exception error) throws IOException {
            line("ERROR", "curator", PID, error.toString().replaceAll("\\s+", " "));
        }

        boolean enter() throws IOException {
            try {
                Files.createFile(inside);
                return true;
            } catch (FileAlreadyExistsException other) {
                line("OVERLAP", "curator", PID);
                return false;
            }
        }

        void leave() throws IOException {
            Files.delete(inside);
        }
    }

    private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    private boolean isBroken = false;
    private String mode = "x";
    private CuratorFramework client;
    private Held lock;

    private void acquire() throws Exception {
        if (!isBroken && !lock.acquire(PATIENCE * 1000L)) {
            throw new IllegalStateException("the lock was not to be had");
        }
    }

    private void release() throws Exception {
        if (!isBroken) {
            lock.release();
        }
    }

    private boolean isExclusive() {
        return mode.equals("x") || mode.equals("w") || isElection();
    }

    private boolean isElection() {
        return mode.equals("l") || mode.equals("e");
    }

    private Held makeLock(String mode, String path) {
        switch (mode.charAt(0)) {
            case 's': return new Side(client, path, true);
            case 'w': return new Side(client, path, false);
            case 'l': return new Latch(client, path);
            case 'e': return new Selector(client, path);
            case 'p': return new Permit(client, path, Integer.parseInt(mode.substring(1)));
            default: return new Mutex(client, path);
        }
    }

    private String token() throws Exception {
        String node = isBroken ? null : lock.node();
        Stat stat = node == null ? null : client.checkExists().forPath(node);
        return stat == null ? "-" : Long.toString(stat.getCzxid());
    }

    private void once(Log log) throws Exception {
        long invoked = System.nanoTime();
        acquire();
        try {
            long start = System.nanoTime();
            boolean isAlone = isExclusive() && log.enter();
            String token = token();
            Thread.sleep(mode.startsWith("p") ? 50 : 1);
            if (isAlone) {
                log.leave();
            }
            log.line(start, System.nanoTime(), "curator", PID, invoked, token, mode.equals("w") || isElection() ? "x" : mode);
        } finally {
            release();
        }
    }

    private void contend(double seconds, Log log) throws Exception {
        System.out.println("ready");
        input.readLine();
        long end = System.nanoTime() + (long) (seconds * 1e9);
        while (System.nanoTime() < end && !Files.exists(log.ended)) {
            try {
                once(log);
            } catch (Exception error) {
                log.error(error);
                Thread.sleep(50);
            }
            Thread.sleep(ThreadLocalRandom.current().nextInt(5));
        }
    }

    private void hold() throws Exception {
        acquire();
        System.out.println("held " + token());
        input.readLine();
        release();
        System.out.println("released " + System.nanoTime());
    }

    private void await() throws Exception {
        acquire();
        System.out.println("acquired " + System.nanoTime());
        release();
    }

    private void probe() throws Exception {
        System.out.println("ready");
        for (String line = input.readLine(); line != null && !line.isEmpty(); line = input.readLine()) {
            String[] words = line.split(" ");
            Held lock = makeLock(words[0], words[1]);
            boolean isGranted = lock.acquire(300);
            if (isGranted) {
                lock.release();
            }
            System.out.println(line + " " + (isGranted ? "granted" : "refused"));
        }
    }

    private void run(String[] words) throws Exception {
        int next = 1;
        double session = 10;
        for (; words[next].startsWith("--"); next++) {
            if (words[next].equals("--broken")) {
                isBroken = true;
            } else if (words[next].equals("--mode")) {
                mode = words[++next];
            } else {
                session = Double.parseDouble(words[++next]);
            }
        }
        client = CuratorFrameworkFactory.newClient(
                words[next], (int) (session * 1000), 10_000, new ExponentialBackoffRetry(50, 5));
        client.start();
        if (!client.blockUntilConnected(PATIENCE, TimeUnit.SECONDS)) {
            throw new IllegalStateException("no connection");
        }
        lock = makeLock(mode, words[next + 1]);
        switch (words[0]) {
            case "contend": contend(Double.parseDouble(words[next + 2]), new Log(words[next + 3])); break;
            case "hold": hold(); break;
            case "probe": probe(); break;
            default: await();
        }
        client.close();
    }

    public static void main(String[] words) throws Exception {
        new CuratorPeer().run(words);
    }
}
