using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Discovery;
using Synod.Engine.Membership;
using Synod.KeyValue;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Discovery;

/// <summary>Greets and answers for a running node. <see cref="GreetingHandler"/> decides.</summary>
internal sealed class InstanceWatch(NodeSetup setup, DataIdentity identity, NodeFault fault)
{
    private static readonly TimeSpan GreetEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopPoll = TimeSpan.FromMilliseconds(10);

    /// <summary>While all members are connected, the source can only show another cluster.</summary>
    private static readonly TimeSpan LookAroundEvery = TimeSpan.FromSeconds(30);

    private readonly DiscoveryOptions _discovery = setup.Settings.Discovery!;
    private readonly Machine _machine = setup.Machine;
    private readonly Greeter _greeter = new(setup, setup.Settings.Discovery!);
    private readonly Lock _deciding = new();
    private volatile Running? _running;
    private volatile string? _refused;

    private sealed record Running(StateMachineNode Node, GreetingHandler Handler, Action UpdateLinks);

    /// <summary>A greeting has a member list, of any cluster.</summary>
    public event Action<MemberList>? ListHeard;

    /// <summary>Whether the node has stopped for a reason that its next start removes.</summary>
    public bool MayStartAgain =>
        _running?.Node is { } node && node.Membership.List?.Names(node.Status.Self, identity) != true;

    /// <inheritdoc cref="GreetingHandler.Locate"/>
    public MemberEntry Locate(MemberEntry member) =>
        _running is null ? member : Decide(handler => handler.Locate(member));

    /// <summary>Answers a greeting; null for any other inquiry.</summary>
    public byte[]? Answer(byte[] inquiry)
    {
        if (_running is not { } running || Greeting.Read(inquiry) is not { } greeting)
        {
            return null;
        }
        Take(greeting);
        return running.Handler.Greeting?.ToBytes() ?? [];
    }

    /// <summary>Runs until it is cancelled.</summary>
    /// <param name="node">The node of group 0.</param>
    /// <param name="links">Its links.</param>
    /// <param name="updateLinks">Called when a member has moved.</param>
    /// <param name="stop">Ends the watch.</param>
    public async Task RunAsync(StateMachineNode node, IMemberLinks links, Action updateLinks, CancellationToken stop)
    {
        var self = new Instance(identity, setup.Settings.Name, _discovery.Autopilot.PeerUrl);
        var greetings = new GreetingHandler(node, self, _discovery.Founding, () => node.State.Store.CurrentRevision);
        _running = new Running(node, greetings, updateLinks);
        var (began, lookAroundAt, reported) = (_machine.Now, _machine.Now, (string?)null);
        Dictionary<string, Task> greeted = [];
        for (; ; await _machine.DelayAsync(GreetEvery, stop))
        {
            if (node.Membership.List is null && _discovery.Founding is not null
                && _machine.Now - began > setup.Settings.JoinTimeout)
            {
                fault.Raise(
                    "not all founders have started. Start this node again, and it looks for its cluster anew");
                return;
            }
            if (_running.Handler.Greeting is not { } own || (own.HasLeader && _machine.Now < lookAroundAt
                && own.List!.Members.All(m => m.Identity == identity || IsConnected(m.Id))))
            {
                continue;
            }
            lookAroundAt = _machine.Now + LookAroundEvery;
            var (listed, problem) = await _greeter.ListAsync(stop);
            if (problem is not null && problem != reported)
            {
                setup.Log.LinksIncomplete(problem);
            }
            reported = problem;
            foreach (var (address, ended) in greeted.Where(static each => each.Value.IsCompleted).ToList())
            {
                greeted.Remove(address);
                await ended;
            }
            foreach (var address in Decide(handler => handler.Strangers(listed, IsConnected))
                .Except([.. greeted.Keys]))
            {
                greeted[address] = GreetAsync(address, own, stop);
            }
        }

        bool IsConnected(NodeId member) => links.IsUp(member, PeerLane.Control);
    }

    /// <summary>Waits until others have this node's votes, or can do without them. It serves meanwhile.</summary>
    public async Task TransferVotesAsync(
        Func<NodeId, IReadOnlyList<CopyReport>?> reportsOf, CancellationToken cancellation)
    {
        if (_running?.Node is not { Status.Serving: true } node)
        {
            return;
        }
        node.Membership.BeginStop();
        var patience = new StopPatience(_machine.Now, _discovery.VoteTransferTimeout);
        while (!node.Membership.MayStop && node.Fault is null)
        {
            var wasProlonged = patience.IsProlonged;
            patience.Observe(_machine.Now, node.Membership.View, reportsOf);
            if (patience.IsProlonged && !wasProlonged)
            {
                setup.Log.StopAwaitsCopies();
            }
            if (patience.HasEnded(_machine.Now) || cancellation.IsCancellationRequested)
            {
                setup.Log.VoteNotTransferred();
                return;
            }
            await _machine.DelayAsync(StopPoll, CancellationToken.None);
        }
    }

    /// <summary>The links log why a member cannot be reached.</summary>
    private async Task GreetAsync(string address, Greeting own, CancellationToken stop)
    {
        if ((await _greeter.GreetAsync(address, own, stop)).Answer is { } answer)
        {
            Take(answer);
        }
    }

    private void Take(Greeting greeting)
    {
        if (greeting.List is { } list)
        {
            ListHeard?.Invoke(list);
        }
        var from = greeting.From.PeerUrl;
        switch (Decide(handler => handler.Take(greeting)))
        {
            case GreetingEffect.Moved:
                _running!.UpdateLinks();
                break;
            case GreetingEffect.Full when _refused != from:
                setup.Log.ClusterIsFull(_refused = from, Configuration.MembersMax);
                break;
            case GreetingEffect.GivesWay:
                fault.Raise($"{from} belongs to another cluster with the same secret or authority. Keep one of the "
                    + "two: start the members of the other one with empty data directories");
                break;
            case GreetingEffect.IsCopy:
                fault.Raise($"{from} runs with a copy of this data directory. Only one instance may have it: start "
                    + "this one with an empty data directory");
                break;
        }
    }

    private T Decide<T>(Func<GreetingHandler, T> decision)
    {
        lock (_deciding)
        {
            return decision(_running!.Handler);
        }
    }
}
