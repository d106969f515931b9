/**
 * Runs librdkafka's mock cluster as a process. It supports consumer groups, and keeps 5 MB per
 * partition.
 *
 * Debian's kcat has no `-M` flag to start the mock, so the library is called through FFI. The
 * arguments are the response delay in ms, then `TOPIC:PARTITIONS`. The process prints its address,
 * and exits when stdin closes. An input line `TOPIC:ERROR` sets the error code for that topic.
 */

import { CString, dlopen, FFIType, ptr } from "bun:ffi";

const { i32, ptr: pointer, u64 } = FFIType;
const { symbols: library } = dlopen("librdkafka.so.1", {
  rd_kafka_conf_new: { args: [], returns: pointer },
  rd_kafka_new: { args: [i32, pointer, pointer, u64], returns: pointer },
  rd_kafka_mock_cluster_new: { args: [pointer, i32], returns: pointer },
  rd_kafka_mock_cluster_bootstraps: { args: [pointer], returns: pointer },
  rd_kafka_mock_broker_set_rtt: { args: [pointer, i32, i32], returns: i32 },
  rd_kafka_mock_topic_create: { args: [pointer, pointer, i32, i32], returns: i32 },
  rd_kafka_mock_topic_set_error: { args: [pointer, pointer, i32], returns: FFIType.void },
});

const PRODUCER = 0;
const [delay = "0", ...topics] = process.argv.slice(2);
const problem = new Uint8Array(512);
const handle = library.rd_kafka_new(
  PRODUCER,
  library.rd_kafka_conf_new(),
  ptr(problem),
  problem.length,
);
const cluster = library.rd_kafka_mock_cluster_new(handle, 1);
library.rd_kafka_mock_broker_set_rtt(cluster, 1, Number(delay));
for (const topic of topics) {
  const [name = "", partitions = "1"] = topic.split(":");
  const error = library.rd_kafka_mock_topic_create(
    cluster,
    ptr(Buffer.from(`${name}\0`)),
    Number(partitions),
    1,
  );
  if (error !== 0) throw new Error(`topic ${topic} was not made: ${error}`);
}
const address = library.rd_kafka_mock_cluster_bootstraps(cluster);
if (address === null) throw new Error("the cluster has no address");
process.stdout.write(`${new CString(address)}\n`);
for await (const line of console) {
  const [name = "", error = "0"] = line.split(":");
  library.rd_kafka_mock_topic_set_error(cluster, ptr(Buffer.from(`${name}\0`)), Number(error));
  process.stdout.write("set\n");
}
process.exit();
