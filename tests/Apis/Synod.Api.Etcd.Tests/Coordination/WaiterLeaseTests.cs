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
        var queue = QueueWith(pauses);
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

    [Fact]
    public async Task The_calls_of_one_lease_share_their_renewals_until_one_of_them_gets_its_lock()
    {
        const int Locks = 200;
        await Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(Other, 100 * TtlSeconds)));
        await Store.WriteAsync<LeaseGrantOutcome>(writer => writer.LeaseGrant(new LeaseGrant(Mine, TtlSeconds)));
        var pauses = new Pauses();
        var queue = QueueWith(pauses);
        var waiting = new List<Task<QueueEntry>>();
        for (var index = 0; index < Locks; index++)
        {
            await PutAsync($"lock{index}/1", "", Other);
            var name = Encoding.UTF8.GetBytes($"lock{index}");
            waiting.Add(queue.AcquireAsync(name, Mine, default, GrpcStatus.Cancelled, default));
        }
        await Eventually.HoldsAsync(() => Store.ReadAsync(
            static (_, _) => true, static store => store.KeysOfLease(Mine).Count == Locks, default));

        for (var renewal = 0; renewal < 6; renewal++)
        {
            var endPause = await pauses.NextAsync();
            Assert.Equal(0, pauses.Count);
            await _node.AdvanceLeaseTimeAsync(Pause);
            endPause();
        }
        var endLastPause = await pauses.NextAsync();
        Assert.DoesNotContain(waiting, static call => call.IsCompleted);

        await Store.WriteAsync<DeleteOutcome>(writer => writer.DeleteRange(new() { Key = "lock0/1"u8 }));
        await waiting[0].WaitAsync(Deadlines.Call);
        await _node.AdvanceLeaseTimeAsync(Pause);
        endLastPause();
        await pauses.NextAsync();
        await _node.AdvanceLeaseTimeAsync(Pause * 2.5);
        await Assert.ThrowsAsync<CallRefusedException>(() => waiting[1].WaitAsync(Deadlines.Call));
    }

    private OwnershipQueue QueueWith(Pauses pauses) =>
        new(Store, new WaiterLeases(new LeaseRenewals(_node, TimeProvider.System), pauses), pauses);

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

        public int Count => _ends.Reader.Count;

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
