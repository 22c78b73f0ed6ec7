using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts.Frames;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

/// <summary>The moment in which a link is up, but the thread of its handshake has not yet returned.</summary>
public sealed class NewLinkTests
{
    [Fact]
    public async Task A_stop_says_goodbye_on_a_link_that_has_just_come_up()
    {
        var isUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var mayReturn = new TaskCompletionSource();
        var options = Wire.Options(2, PeerWorld.Cluster, PeerWorld.IdentityOf(2), new() { [1] = 1, [2] = 1 }, 0);
        await using var peers = new TcpPeers(options, HoldFirstWake, NullLoggerFactory.Instance);
        peers.Start();
        using var member = RawPeer.Connected(Wire.PortOf(peers), from: 1, to: 2);
        await isUp.Task;

        var stopping = peers.DisposeAsync();
        var received = member.ReadToEnd();
        mayReturn.SetResult();
        await stopping;

        Assert.Equal(RawPeer.Framed([], FrameKind.Goodbye), received);

        void HoldFirstWake()
        {
            if (isUp.TrySetResult())
            {
                mayReturn.Task.Wait();
            }
        }
    }
}
