using System.Text;
using System.Threading.Channels;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Leases;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.Etcd.Tests;

/// <summary>A client waits for a lock, and never renews its lease.</summary>
public sealed class WaiterLeaseTests : IDisposable
{
    private const long Other = 1;
    private const long Mine = 2;
    private const int TtlSeconds = 3000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(TtlSeconds / 3);

    private readonly SingleNode _node = new();

    private StoreAccess Store => new(_node, Caller.Anonymous);

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("wanted/2", "", true)]
    [InlineData("taken/2", "", true)]
    [InlineData("free/2", "", false)]
    [InlineData("taken/2", "shared", false)]
    [InlineData("taken/2", "semaphore:2", false)]
    [InlineData("taken/2-1r", "", true)]
    [InlineData("taken/2-1s5", "", true)]
    [InlineData("free/2-1", "", false)]
    [InlineData("resumed/694d7a1b2c3d4e5f", "me", false)]
    [InlineData("status", "up", true)]
    [InlineData("services/web", "10.0.0.1", true)]
    public async Task The_member_renews_it_unless_it_holds_a_lock(string key, string value, bool isRenewed)
    {
        await Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(Other, 100 * TtlSeconds)));
        await Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(Mine, TtlSeconds)));
        await PutAsync("wanted/1", "", Other);
        await PutAsync("taken/1", value, Other);
        var pauses = new Pauses();
        var queue = new OwnershipQueue(Store, new LeaseRenewals(_node, TimeProvider.System), pauses);
        var waiting = queue.AcquireAsync("wanted"u8.ToArray(), Mine, default, GrpcStatus.Cancelled, default);
        var endPause = await pauses.NextAsync();
        await PutAsync(key, value, Mine);

        await _node.AdvanceLeaseTimeAsync(Pause);
        endPause();
        await pauses.NextAsync();
        await _node.AdvanceLeaseTimeAsync(Pause * 2.5);

        Assert.Equal(
            isRenewed,
            await Store.ReadAsync(static (_, _) => true, static store => store.TryGetLease(Mine, out _), default));
        await Store.WriteAsync<LeaseRevokeOutcome>(writer => writer.LeaseRevoke(Other));
        var failure = await Record.ExceptionAsync(() => waiting.WaitAsync(Deadlines.Call));
        Assert.Equal(isRenewed ? null : typeof(CallRefusedException), failure?.GetType());
    }

    private Task<PutOutcome> PutAsync(string key, string value, long lease) => Store.WriteAsync<PutOutcome>(
        writer => writer.Put(new PutOperation
        {
            Key = Encoding.UTF8.GetBytes(key),
            Value = Encoding.UTF8.GetBytes(value),
            Lease = lease,
        }));

    /// <summary>Lets the test end each pause between two renewals.</summary>
    private sealed class Pauses : TimeProvider
    {
        private readonly Channel<Action> _ends = Channel.CreateUnbounded<Action>();

        public Task<Action> NextAsync() => _ends.Reader.ReadAsync().AsTask().WaitAsync(Deadlines.Call);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == Pause)
            {
                _ends.Writer.TryWrite(() => callback(state));
            }
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
