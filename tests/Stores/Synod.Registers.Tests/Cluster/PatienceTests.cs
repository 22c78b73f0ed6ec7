using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A request with little patience ends in time, so that its client does not send it again.</summary>
public sealed class PatienceTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    [Theory]
    [InlineData("change")]
    [InlineData("read")]
    [InlineData("transaction")]
    public void A_request_ends_in_time_whenever_the_other_voters_stall(string kind)
    {
        for (var steps = 0; steps < 24; steps++)
        {
            var cluster = new TestCluster();
            cluster.Change(1, "a", "set x");
            var (change, read, several) = (new TestChange("a", "append y"), new TestRead("a"), new Several());
            RegisterRequest request = kind switch { "change" => change, "read" => read, _ => several };
            request.Patience = Patience;
            var began = cluster.Now;
            cluster[1].Submit(request);
            cluster.Pass(steps);

            cluster.Network.Passes = static (_, _, _) => false;
            cluster.Run(() => change.HasEnded || read.HasEnded || several.HasEnded);

            Assert.InRange(cluster.Now - began, TimeSpan.Zero, Patience * 1.5);
        }
    }

    private sealed class Several() : ChangesRequest(["a"u8.ToArray(), "b"u8.ToArray()], [Append, Append])
    {
        private static readonly byte[] Append = "append y"u8.ToArray();

        public bool HasEnded { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) => HasEnded = true;

        public override void Fail(RegisterFailure failure) => HasEnded = true;
    }
}
