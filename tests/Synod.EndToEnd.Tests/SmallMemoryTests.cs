using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests;

/// <summary>Real processes with little memory: they refuse what does not fit, live, and start again.</summary>
public sealed class SmallMemoryTests(ITestOutputHelper output)
{
    private const int ValueBytes = 1_000_000;
    private static readonly NodePlace s_small =
        NodePlace.Here with { Launcher = ["env", "DOTNET_GCHeapHardLimit=10000000"] }; // Hexadecimal: 256 MiB.

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_key_that_is_overwritten_for_long_fills_no_node_and_all_start_again()
    {
        await using var cluster = await StartAsync(3);
        var value = new string('a', ValueBytes);
        for (var write = 0; write < 300; write++)
        {
            await cluster.PutEventuallyAsync("config", value, cluster.Nodes[write % 3]);
        }
        foreach (var node in cluster.Nodes)
        {
            Assert.True(node.IsRunning);
            await node.KillAsync();
            node.Start();
        }
        await cluster.WaitUntilServingAsync([.. cluster.Nodes]);
        await cluster.PutEventuallyAsync("config", "after", cluster.Nodes[0]);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_full_store_refuses_writes_is_read_and_restarted_and_recovers_when_keys_are_deleted()
    {
        string[] quota = ["--quota-backend-bytes", "80000000"];
        await using var cluster = await StartAsync(1, quota);
        var node = cluster.Nodes[0];
        using var client = cluster.Client(node);
        var value = new string('a', ValueBytes);
        var keys = 0;
        var refusal = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            for (; keys < 300; keys++)
            {
                await client.PutAsync(TestCluster.Put($"k{keys:d3}", value), CancellationToken.None);
            }
        });
        Assert.Contains("etcdserver: mvcc: database space exceeded", refusal.Message, StringComparison.Ordinal);
        await node.KillAsync();
        node.Start(quota);
        await cluster.LeaderAsync(); // /health stays 503 while the alarm lasts.

        // An answer with all of it is streamed. As JSON, as many such reads as a transaction may have are refused.
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") };
        using var patient = cluster.PatientClient(node);
        Assert.Equal(keys, (await patient.RangeAsync(all, CancellationToken.None)).Kvs.Count);
        var read = """{"requestRange":{"key":"aw==","range_end":"bA=="}}""";
        var many = await RunningCommand.RunAsync(
            "curl", "-s", "-d", $$"""{"success":[{{string.Join(',', Enumerable.Repeat(read, 128))}}]}""", node.ClientUrl + "/v3/kv/txn");
        Assert.Contains("the answer is too large", many.Output, StringComparison.Ordinal);

        // The small client reads page by page, so it gets everything.
        var printed = await RunningCommand.RunAsync(
            await SynodExecutable.PathAsync(), "get", "--prefix", "k", "--endpoints", node.ClientUrl);
        Assert.Equal(keys, printed.Output.Split('\n').Count(line => line.StartsWith('k')));

        var deleted = await RunningCommand.EtcdctlAsync(node.ClientUrl, "del", "--prefix", "k");
        Assert.Equal($"{keys}\n", deleted.Output);
        await TestCluster.WaitAsync("the alarm ends by itself", async () =>
            (await RunningCommand.EtcdctlAsync(node.ClientUrl, "alarm", "list")).Output.Length == 0);
        await client.PutAsync(TestCluster.Put("k", value), CancellationToken.None);
    }

    [Fact]
    public async Task Large_requests_that_never_arrive_in_full_end_no_node()
    {
        await using var cluster = await StartAsync(1);
        var node = cluster.Nodes[0];
        var head =
            "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 3000000\r\n\r\n{\"key\":\"YQ==\",\"value\":\"";
        var half = System.Text.Encoding.ASCII.GetBytes(head + new string('A', 2_900_000));
        var clients = new List<Socket>();
        try
        {
            for (var i = 0; i < 300; i++)
            {
                var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { SendTimeout = 1_000 };
                clients.Add(client);
                await client.ConnectAsync(IPAddress.Loopback, node.ClientPort);
                try
                {
                    client.Send(half);
                }
                catch (SocketException)
                {
                    // The node refused it and closed the connection.
                }
            }
            await cluster.PutEventuallyAsync("small", "1", node);
            Assert.True(node.IsRunning);
        }
        finally
        {
            clients.ForEach(static client => client.Dispose());
        }
    }

    private Task<TestCluster> StartAsync(int count, params string[] flags) =>
        TestCluster.StartAsync(output, [.. Enumerable.Repeat(s_small, count)], static _ => Task.CompletedTask, flags);
}
