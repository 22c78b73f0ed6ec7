using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.Protocol.Etcd;
using Synod.Simulation.Load;
using Synod.Simulation.Nodes;
using Synod.Simulation.Worlds;
using Synod.Simulator.Slices;

namespace Synod.Simulation.Tests;

/// <summary>A user loses its rights between two slices. Random worlds have no users.</summary>
public sealed class SlicedRightsTests
{
    private const int Keys = 20;
    private const string User = "reader", Root = AccessState.Root;

    private static readonly TimeSpan s_turn = TimeSpan.FromMilliseconds(50);

    private readonly World _world =
        Scenario.Formed(1, seed: 1, static options => options with { Clients = 0, Slices = new(1, 1, 1) });

    public SlicedRightsTests()
    {
        for (var key = 0; key < Keys; key++)
        {
            Submit(CommandWriter.Create(writer => writer.LeaseGrant(new(key + 1, 600))));
            Put(key, lease: 1);
            Put(Keys + key, lease: key + 1);
        }
        Change(new(AccessAction.AddRole) { Role = User });
        var grant = new KeyGrant(AccessMode.ReadWrite, "m"u8.ToArray(), "n"u8.ToArray());
        Change(new(AccessAction.GrantKeys) { Role = User, Grant = grant });
        foreach (var name in (string[])[Root, User])
        {
            Change(new(AccessAction.AddUser) { User = name });
            Change(new(AccessAction.GrantRole) { User = name, Role = name });
        }
        Change(new(AccessAction.Enable));
        _world.ApplyLatency = static () => s_turn;
    }

    private Life Life => _world.Machines[0].Life!;

    /// <summary>The command has checked a write, and the first slice has checked a list.</summary>
    [Theory]
    [InlineData("range", AccessAction.RevokeRole, false)]
    [InlineData("comparisons", AccessAction.RevokeRole, false)]
    [InlineData("read", AccessAction.RevokeRole, false)]
    [InlineData("write", AccessAction.DeleteUser, true)]
    [InlineData("keys", AccessAction.RevokeRole, true)]
    [InlineData("leases", AccessAction.RevokeRole, true)]
    [InlineData("leases", AccessAction.DeleteUser, false)]
    internal void A_call_is_denied_or_shows_only_the_state_before_the_loss(string name, AccessAction loss, bool succeeds)
    {
        using var undisturbed = new SlicedCall(Life, RequestOf(name), User);
        Assert.True(Finish(undisturbed).IsOk);
        using var call = new SlicedCall(Life, RequestOf(name), User);
        _world.Run(5 * s_turn);
        Change(new(loss) { User = User, Role = User });
        Put(Keys - 1, lease: 2);
        Assert.True(!succeeds || call.Status is null);
        Assert.Equal(succeeds ? GrpcCode.Ok : GrpcCode.PermissionDenied, Finish(call).Code);
        Assert.Equal(succeeds ? ContentOf(undisturbed) : null, ContentOf(call));
        Put(0, lease: 0);
        Assert.True(SliceWorld.FreesHistory(_world, Root));
    }

    /// <summary>The keys are listed only when the call is the first among the sorts.</summary>
    [Fact]
    public void A_call_that_waits_for_its_first_slice_is_checked_again()
    {
        using SlicedCall first = new(Life, RequestOf("keys"), Root), second = new(Life, RequestOf("keys"), User);
        _world.Run(5 * s_turn);
        Change(new(AccessAction.RevokeRole) { User = User, Role = User });
        Assert.Null(second.Status);
        Assert.Equal((GrpcCode.Ok, GrpcCode.PermissionDenied), (Finish(first).Code, Finish(second).Code));
    }

    private static IMessage RequestOf(string name)
    {
        var range = new RangeRequest { Key = RangeRequests.KeyOf(0), RangeEnd = RangeRequests.KeyOf(Keys) };
        var exists = new Compare { Key = range.Key, RangeEnd = range.RangeEnd, Version = 1 };
        var put = new PutRequest { Key = RangeRequests.KeyOf(999), Value = RangeRequests.ValueOf(1) };
        return name switch
        {
            "range" => range,
            "comparisons" => new TxnRequest { Compare = { exists } },
            "read" => new TxnRequest { Success = { new RequestOp { RequestRange = range } } },
            "write" => new TxnRequest
            {
                Success = { new RequestOp { RequestPut = put }, new RequestOp { RequestRange = range } },
            },
            "keys" => new LeaseTimeToLiveRequest { ID = 1 },
            _ => new LeaseLeasesRequest(),
        };
    }

    private static string? ContentOf(SlicedCall call) =>
        (call.Response is TxnResponse txn ? txn.Responses[^1].ResponseRange.Kvs : (object?)call.Response)?.ToString();

    private GrpcStatus Finish(SlicedCall call)
    {
        Assert.True(_world.Until(RandomWorld.ProgressWithin, () => call.Status is not null));
        return call.Status!.Value;
    }

    private void Put(int key, long lease) => Submit(CommandWriter.Create(writer => writer.Put(
        new() { Key = RangeRequests.KeyOf(key).Span, Value = RangeRequests.ValueOf(key).Span, Lease = lease })));

    private void Change(AccessChange change) => Submit(change.ToCommand());

    private void Submit(byte[] command)
    {
        var before = Life.Node!.State.Store.EffectSum;
        Life.KeyValue!.Submit(new UnaskedWrite(command) { Caller = new Caller(Root) });
        _world.Run(2 * s_turn);
        Assert.NotEqual(before, Life.Node.State.Store.EffectSum);
    }
}
