// JAVA_TOOL_OPTIONS loads this agent into every JVM of a member. It runs the Flight Recorder while the run asks for that: see
// ../runtime.ts. It changes no class, and keeps to the API of Java 8. After a change, run tools/build-jvm-agent.

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import jdk.jfr.Event;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordedStackTrace;
import jdk.jfr.consumer.RecordedThread;
import jdk.jfr.consumer.RecordingFile;

public final class WindtunnelAgent implements Runnable {
  private static final int POLL_MS = 100;
  private static final int POLLS_PER_HEARTBEAT = 10;
  /** The recorder needs some of the application's heap. */
  private static final long MIN_HEAP_BYTES = 96L << 20;

  private final File folder;
  private final String id = Long.toHexString(System.nanoTime()) + ".jvm.";

  private WindtunnelAgent(File folder) {
    this.folder = folder;
  }

  public static void premain(String folder) {
    try {
      Thread thread = new Thread(new WindtunnelAgent(new File(folder)), "windtunnel");
      thread.setDaemon(true);
      thread.start();
    } catch (Throwable error) {
      // An exception from here would end the JVM.
    }
  }

  @Override
  public void run() {
    try {
      if (Runtime.getRuntime().maxMemory() < MIN_HEAP_BYTES) fail("the heap is smaller than 96 MiB");
      else while (true) recordOnce();
    } catch (NoClassDefFoundError error) {
      fail("this JVM has no Flight Recorder (the module jdk.jfr)");
    } catch (Throwable error) {
      fail(error.toString());
    }
  }

  private void fail(String reason) {
    try {
      save("state", "failed: " + reason);
    } catch (Throwable error) {
      // The run reports the missing profile.
    }
  }

  private void recordOnce() throws IOException, InterruptedException {
    File request = new File(folder, "record");
    await(request, true, "idle", null);
    try (Recorder recorder = new Recorder(folder, request.length() > 0)) {
      await(request, false, "recording", recorder);
      save("json", recorder.finish(new File(folder, id + "jfr")));
    }
  }

  private void await(File request, boolean exists, String state, Recorder recorder)
      throws IOException, InterruptedException {
    for (int polls = 0; request.exists() != exists; polls++) {
      if (polls % POLLS_PER_HEARTBEAT == 0) save("state", state);
      if (recorder != null) recorder.markTime();
      Thread.sleep(POLL_MS);
    }
    save("state", "busy");
  }

  private void save(String ending, String text) throws IOException {
    File part = new File(folder, id + "part");
    Files.write(part.toPath(), text.getBytes(StandardCharsets.UTF_8));
    part.setReadable(true, false);
    Files.move(part.toPath(), new File(folder, id + ending).toPath(), StandardCopyOption.ATOMIC_MOVE);
  }

  /** The recorder's clock can drift by milliseconds in a second, so these events tie it to the wall time. */
  static final class TimeMark extends Event {
    double wallMs;
  }

  /** A class of its own, so that the agent also loads in a JVM without the Flight Recorder. */
  private static final class Recorder implements AutoCloseable {
    private static final String SAMPLE = "jdk.ExecutionSample";
    private static final String WAIT = "jdk.SocketRead";
    /** A busy machine delays the sampler. After a longer gap than this, the thread has more likely been waiting. */
    private static final int MAX_GAP_MS = 20;
    /** The profile's text may have one character for so many bytes of the heap. */
    private static final int HEAP_BYTES_PER_CHARACTER = 64;

    private final Recording recording;
    private final int periodMs;
    private final Map<String, Integer> frames = new LinkedHashMap<>();
    private final Map<String, Integer> stacks = new LinkedHashMap<>();
    private final Map<RecordedStackTrace, Integer> seen = new IdentityHashMap<>();
    private long characters = 0;

    Recorder(File folder, boolean ofRequests) {
      periodMs = ofRequests ? 2 : 10;
      String temporary = System.getProperty("java.io.tmpdir");
      // The recorder needs a folder for its files, which a container with a read-only root lacks.
      if (!new File(temporary).canWrite()) System.setProperty("java.io.tmpdir", folder.getPath());
      try {
        // Only these events are on. The default settings would also record the environment, with its passwords.
        recording = new Recording();
        recording.enable(SAMPLE).withPeriod(Duration.ofMillis(periodMs));
        if (ofRequests) recording.enable(WAIT).withoutThreshold().withStackTrace().with("throttle", "off");
        recording.enable(TimeMark.class).withoutStackTrace();
        recording.start();
        // That folder is named after the date. The run's user must be able to remove it if this JVM is killed.
        for (File each : folder.listFiles()) if (each.getName().matches("[0-9_]+")) each.setWritable(true, false);
      } finally {
        System.setProperty("java.io.tmpdir", temporary);
      }
    }

    void markTime() {
      TimeMark mark = new TimeMark();
      mark.wallMs = toMs(Instant.now());
      mark.commit();
    }

    /** Returns the stacks as JSON. The dump is deleted, because it also has the events of the user's own recordings. */
    String finish(File dump) throws IOException {
      try {
        recording.stop();
        dump.createNewFile();
        dump.setReadable(false, false);
        dump.setReadable(true, true);
        recording.dump(dump.toPath());
        try (RecordingFile events = new RecordingFile(dump.toPath())) {
          return toJson(events);
        }
      } finally {
        dump.delete();
      }
    }

    @Override
    public void close() {
      recording.close();
    }

    private String toJson(RecordingFile events) throws IOException {
      StringJoiner samples = new StringJoiner(",", "[", "]");
      StringJoiner waits = new StringJoiner(",", "[", "]");
      StringJoiner marks = new StringJoiner(",", "[", "]");
      boolean isTruncated = false;
      Map<Long, Double> lastMs = new HashMap<>();
      long maxCharacters = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_CHARACTER;
      while (events.hasMoreEvents()) {
        RecordedEvent event = events.readEvent();
        String type = event.getEventType().getName();
        double atMs = toMs(event.getStartTime());
        if (type.equals(TimeMark.class.getName())) marks.add("[" + atMs + "," + event.getDouble("wallMs") + "]");
        isTruncated = characters + samples.length() + waits.length() > maxCharacters;
        if (isTruncated || event.getStackTrace() == null) continue;
        if (type.equals(WAIT)) waits.add("[" + atMs + "," + toMs(event.getEndTime()) + "," + intern(event.getStackTrace()) + "]");
        RecordedThread thread = type.equals(SAMPLE) ? event.getThread("sampledThread") : null;
        if (thread == null || thread.getJavaThreadId() == Thread.currentThread().getId()) continue;
        Double before = lastMs.put(thread.getId(), atMs);
        double ms = before != null && atMs > before && atMs - before < MAX_GAP_MS ? atMs - before : periodMs;
        samples.add("[" + atMs + "," + (float) ms + "," + intern(event.getStackTrace()) + "]");
      }
      return "{\"frames\":" + frames.keySet() + ",\"stacks\":" + stacks.keySet() + ",\"samples\":" + samples + ",\"waits\":" + waits
          + ",\"marks\":" + marks + ",\"isTruncated\":" + isTruncated + "}";
    }

    private int intern(RecordedStackTrace trace) {
      if (seen.containsKey(trace)) return seen.get(trace);
      StringJoiner stack = new StringJoiner(",", "[", "]");
      for (RecordedFrame frame : trace.getFrames()) {
        if (frame.getMethod() == null) continue;
        String names = quote(frame.getMethod().getType().getName()) + "," + quote(frame.getMethod().getName());
        stack.add(String.valueOf(intern(frames, "[" + names + "," + frame.getLineNumber() + "]")));
      }
      seen.put(trace, intern(stacks, stack.toString()));
      return seen.get(trace);
    }

    private int intern(Map<String, Integer> table, String key) {
      if (table.putIfAbsent(key, table.size()) == null) characters += key.length();
      return table.get(key);
    }

    private static String quote(String name) {
      return '"' + name.replace('\\', '_').replace('"', '_') + '"';
    }

    private static double toMs(Instant time) {
      return time.getEpochSecond() * 1e3 + time.getNano() / 1e6;
    }
  }
}
