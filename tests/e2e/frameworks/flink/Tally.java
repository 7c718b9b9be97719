// Tally BOOTSTRAP DIRECTORY INCREMENTING|POOLING SINK_UID [KEY=VALUE]...: a Flink job counts the numbers of "input" by their last digit.
// The n-th number with the digit d becomes 10 * (n - 1) + d, so "output" has each number once only if the job counts each number once.
// SIGTERM stops the job with a savepoint, and the program prints its path. Each KEY=VALUE is a Flink setting.
// The job never restarts, so any failure ends the program with exit code 1.
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import sun.misc.Signal;

public class Tally {
  static String digitOf(String number) {
    return number.substring(number.length() - 1);
  }

  static class Counter extends RichMapFunction<String, String> {
    private transient ValueState<Long> count;

    @Override public void open(OpenContext context) {
      count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Types.LONG));
    }

    @Override public String map(String number) throws Exception {
      long before = count.value() == null ? 0 : count.value();
      count.update(before + 1);
      return Long.toString(10 * before + Long.parseLong(digitOf(number)));
    }
  }

  /** The source starts at the earliest offsets and ignores committed offsets, so only a savepoint can give it another position. */
  static JobGraph job(Configuration settings, String bootstrap, String naming, String sinkUid) {
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
    var source = KafkaSource.<String>builder().setBootstrapServers(bootstrap).setTopics("input").setGroupId("tally")
        .setProperty("isolation.level", "read_committed").setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var sink = KafkaSink.<String>builder().setBootstrapServers(bootstrap).setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix("tally").setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(naming))
        .setProperty("transaction.timeout.ms", "900000")  // Kafka rejects Flink's default of one hour
        .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic("output")
            .setKeySerializationSchema(new SimpleStringSchema()).setValueSerializationSchema(new SimpleStringSchema()).build())
        .build();
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "input").uid("source")
        .keyBy(Tally::digitOf, Types.STRING).map(new Counter()).uid("counter").sinkTo(sink).uid(sinkUid);
    var job = flink.getStreamGraph().getJobGraph();
    job.setSavepointRestoreSettings(SavepointRestoreSettings.fromConfiguration(settings));
    return job;
  }

  static void run(String[] arguments) throws Exception {
    var stopped = new CountDownLatch(1);
    Signal.handle(new Signal("TERM"), signal -> stopped.countDown());
    var settings = Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "500 ms", "io.tmp.dirs", arguments[1], "rest.bind-address", "127.0.0.1", "rest.bind-port", "0",
        "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1", "restart-strategy.type", "none"));
    for (String setting : List.of(arguments).subList(4, arguments.length)) settings.setString(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    // The cluster of executeAsync() shuts down with its job, and may then lose the result of stopWithSavepoint().
    try (var cluster = new MiniCluster(new MiniClusterConfiguration.Builder().setConfiguration(settings).build())) {
      cluster.start();
      var id = cluster.submitJob(job(settings, arguments[0], arguments[2], arguments[3])).get().getJobID();
      cluster.requestJobResult(id).thenAccept(result -> result.getSerializedThrowable().ifPresent(Tally::fail));
      stopped.await();
      System.out.println("savepoint " + cluster.stopWithSavepoint(id, "file://" + arguments[1], false, SavepointFormatType.CANONICAL).get());
    }
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  public static void main(String[] arguments) {
    try {
      run(arguments);
    } catch (Exception error) {
      fail(error);
    }
    System.exit(0);
  }
}
