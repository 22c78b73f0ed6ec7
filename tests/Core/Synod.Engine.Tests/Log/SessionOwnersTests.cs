using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Tests;

public sealed class SessionOwnersTests
{
    private readonly ClientSessionTable _table = new();
    private readonly SplitMix64 _draws = new(1);

    [Theory]
    [InlineData("greedy")]
    [InlineData("")]
    public void The_user_with_the_most_sessions_loses_its_longest_unused_one(string user)
    {
        Open("modest");
        Open("modest");
        var oldest = Open(user);
        while (_table.Count < SessionOwners.SessionsMax - 1)
        {
            Open(user);
        }
        Assert.Empty(SessionOwners.Excess(_table));

        Open(user);

        Assert.Equal([oldest], SessionOwners.Excess(_table));
    }

    [Fact]
    public void The_only_session_of_a_user_outlasts_the_many_of_another()
    {
        var only = Open("modest");
        while (_table.Count < ClientSessionTable.SessionsMax)
        {
            Open("greedy");
        }

        var excess = SessionOwners.Excess(_table);

        Assert.Equal(ClientSessionTable.SessionsMax - SessionOwners.SessionsMax + 1, excess.Count);
        Assert.DoesNotContain(only, excess);
    }

    private ulong Open(string user)
    {
        var id = SessionOwners.NewId(new Caller(user), _draws.Next());
        Assert.True(_table.TryOpen(id, new Slot((ulong)_table.Count + 1)));
        return id;
    }
}
