// A source of Kafka Connect: writes to "output" the numbers below the one that stands in the file "limit.file", and goes on from its offset.
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

public class Numbers extends SourceConnector {
  private Map<String, String> settings;

  @Override public String version() { return "1"; }
  @Override public void start(Map<String, String> settings) { this.settings = settings; }
  @Override public void stop() {}
  @Override public ConfigDef config() { return new ConfigDef(); }
  @Override public Class<? extends Task> taskClass() { return Counter.class; }
  @Override public List<Map<String, String>> taskConfigs(int most) { return List.of(settings); }
  @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) { return ExactlyOnceSupport.SUPPORTED; }

  public static class Counter extends SourceTask {
    private static final Map<String, String> SOURCE = Map.of("source", "numbers");
    private Path file;
    private long next;

    @Override public String version() { return "1"; }
    @Override public void stop() {}

    @Override public void start(Map<String, String> settings) {
      file = Path.of(settings.get("limit.file"));
      var offset = context.offsetStorageReader().offset(SOURCE);
      next = offset == null ? 0 : (Long) offset.get("next");
    }

    @Override public List<SourceRecord> poll() throws InterruptedException {
      Thread.sleep(20);
      var records = new ArrayList<SourceRecord>();
      try {
        for (long limit = Long.parseLong(Files.readString(file)); next < limit; next++) {
          String number = Long.toString(next);
          records.add(new SourceRecord(SOURCE, Map.of("next", next + 1), "output", Schema.STRING_SCHEMA, number, Schema.STRING_SCHEMA, number));
        }
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
      return records;
    }
  }
}
