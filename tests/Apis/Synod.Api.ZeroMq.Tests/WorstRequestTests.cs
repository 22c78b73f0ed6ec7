using System.Net;
using Synod.Api.ZeroMq.Requests;
using Synod.Engine.Requests;
using Synod.Hosting.Security;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>One user cannot take what the others need.</summary>
public sealed class WorstRequestTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private static readonly Caller s_root = new(AccessState.Root);

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("30")]
    public async Task A_user_that_opens_1100_sessions_ends_only_its_own()
    {
        var hash = await new PasswordHasher(AuthenticationOptions.BcryptCostMin).HashAsync("secret", default);
        AccessChange[] changes =
        [
            new(AccessAction.AddUser) { User = s_root.Name, Secret = hash },
            new(AccessAction.AddUser) { User = "stranger", Secret = hash },
            new(AccessAction.GrantRole) { User = s_root.Name, Role = AccessState.Root }, new(AccessAction.Enable),
        ];
        foreach (var change in changes)
        {
            await server.Node.WriteAsync(s_root, change.ToCommand());
        }
        using var victim = await RawClient.ConnectAsync(server, login: new NetworkCredential(s_root.Name, "secret"));
        using var stranger = await RawClient.ConnectAsync(server, login: new NetworkCredential("stranger", "secret"));
        var session = (await victim.AskAsync("open", "", 1))[2];
        var first = await victim.AskAsync("put", session, 2, "key", "value");
        for (var i = 1; i <= 1100; i++)
        {
            await stranger.SendAsync("open", "", i);
        }
        var opened = 0;
        for (var i = 1; i <= 1100; i++)
        {
            opened += (await stranger.ReceiveAsync())[1] == "done" ? 1 : 0;
        }
        Assert.InRange(opened, 1025, 1100);
        Assert.Equal(first, await victim.AskAsync("put", session, 2, "key", "value"));
        Assert.Equal("done", (await victim.AskAsync("open", "", 3))[1]);
    }

    /// <summary>The node checks this for every API.</summary>
    [Fact]
    [Checklist("30")]
    public async Task A_transaction_that_compares_too_much_never_enters_the_log()
    {
        var calls = new StoreCalls(server.Node, int.MaxValue);
        await calls.ChangeAsync(
            static writer => writer.Put(new PutOperation { Key = "long"u8, Value = new byte[4 << 20] }), s_root, null);
        await ManualTimers.UntilAsync(() => server.Node.Figures.BytesUsed > 4 << 20);
        Assert.IsType<TxnOutcome>(await CompareAsync(50));
        Assert.Equal(StoreError.TooMuchWork, Assert.IsType<ErrorOutcome>(await CompareAsync(128)).Error);

        Task<StoreOutcome> CompareAsync(int count) => calls.ChangeAsync(
            writer =>
            {
                writer.Txn(new TxnShape(count, 0, 0));
                for (var i = 0; i < count; i++)
                {
                    writer.Compare(new Comparison { Key = "long"u8, Target = ComparisonTarget.Value });
                }
            },
            s_root, null);
    }
}
