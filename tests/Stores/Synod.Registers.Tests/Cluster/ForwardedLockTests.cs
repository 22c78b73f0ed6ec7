using System.Text;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

public sealed class ForwardedLockTests
{
    [Fact]
    public void The_locks_of_keys_that_several_nodes_change_are_forwarded()
    {
        var cluster = new TestCluster();
        List<string> keys = [.. Enumerable.Range(0, 8).Select(static i => $"key{i}")];
        for (var node = 1; node <= 3; node++)
        {
            keys.ForEach(key => cluster.Change(node, key, "set a"));
        }
        cluster.Pass(milliseconds: 1);
        var (before, request) = (cluster[1].Counters.Forwarded, new Changes(keys, "append b"));
        cluster[1].Submit(request);
        cluster.Run(() => request.HasCommitted);
        Assert.True(cluster[1].Counters.Forwarded > before);
    }

    private sealed class Changes(List<string> keys, string change)
        : ChangesRequest(keys.ConvertAll(BytesOf), keys.ConvertAll(_ => BytesOf(change)))
    {
        public bool HasCommitted { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) =>
            HasCommitted = hasCommitted;

        public override void Fail(RegisterFailure failure) => Assert.Fail(failure.ToString());

        private static ReadOnlyMemory<byte> BytesOf(string text) => Encoding.UTF8.GetBytes(text);
    }
}
