using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Engine.Lifecycle;
using Synod.Node.Settings;
using Synod.Node.Stores.Registers;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Hosting.Tests;

/// <summary>Real nodes with registers, in one process.</summary>
public sealed class RegisterHostTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-registers-");
    private readonly NodeHost?[] _nodes = new NodeHost?[3];
    private NodeHostOptions[] _options = [];

    public async ValueTask InitializeAsync()
    {
        var members = Enumerable.Range(1, 3).Select(i => new ClusterMember($"node{i}", FreeUrl())).ToArray();
        _options = [.. members.Select(member => Options(member, members))];
        await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node?.StopAsync() ?? Task.CompletedTask));
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Every_node_changes_a_register_and_the_others_continue_when_one_stops()
    {
        Assert.Equal("a", await AppendAsync(0, "a"));
        Assert.Equal("ab", await AppendAsync(1, "b"));
        Assert.Equal("abc", await AppendAsync(2, "c"));
        await _nodes[0]!.StopAsync();
        Assert.Equal("abcd", await AppendAsync(1, "d"));
        Assert.Equal("abcde", await AppendAsync(2, "e"));
        await StartAsync(0);
        Assert.Equal("abcdef", await AppendAsync(0, "f"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task After_a_fault_outside_the_registers_their_thread_still_answers()
    {
        await AppendAsync(0, "a");
        // The registers refuse by an exception to join as a new voter while they hold data.
        var (board, ids) = (_nodes[0]!.Store.Membership, _nodes[0]!.Store.Configuration.Voters.ToArray());
        board.Offer(board.List! with
        {
            Number = 3,
            Voters = new Configuration(3, ids, QuorumSystem.Majority(3)),
            PreviousVoters = new Configuration(2, ids[1..], QuorumSystem.Majority(2)),
        });
        using var deadline = new CancellationTokenSource(Deadline);
        while (!_nodes[0]!.State.Stores.Contains(StoreStatus.Faulted(StoreName.Registers) with { WrittenUnder = 1 }))
        {
            await Task.Delay(10, deadline.Token);
        }
        var change = new Append("b");
        _nodes[0]!.Registers!.Submit(change);
        Assert.Equal(RegisterFailure.NotServing, (await change.Ended.Task.WaitAsync(Deadline)).Failure);
    }

    private async Task StartAsync(int node) =>
        _nodes[node] = await NodeHost.StartAsync(_options[node], NullLoggerFactory.Instance);

    /// <summary>Appends a text. A node that does not serve yet has surely not done it, so the test asks again.</summary>
    private async Task<string> AppendAsync(int node, string text)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        while (true)
        {
            var change = new Append(text);
            _nodes[node]!.Registers!.Submit(change);
            var (outcome, failure) = await change.Ended.Task.WaitAsync(deadline.Token);
            if (outcome is not null)
            {
                return outcome;
            }
            Assert.True(failure is RegisterFailure.NotServing or RegisterFailure.NoQuorum, $"{failure}");
            await Task.Delay(10, deadline.Token);
        }
    }

    private NodeHostOptions Options(ClusterMember self, ClusterMember[] members)
    {
        var client = FreeUrl();
        return new NodeHostOptions
        {
            Name = self.Name,
            DataDirectory = Path.Combine(_directory.FullName, self.Name),
            ListenClientUrls = [client],
            AdvertiseClientUrls = [client],
            ListenPeerUrl = self.PeerUrl,
            InitialCluster = members,
            Registers =
                new RegisterHostOptions
                {
                    Function = new AppendFunction(),
                    Limits = new RegisterOptions { RequestTimeout = Deadline }
                },
        };
    }

    private static NodeUrl FreeUrl() => new("127.0.0.1", TestPorts.Take());

    private sealed class Append(string text) : ChangeRequest("key"u8.ToArray(), Encoding.UTF8.GetBytes(text))
    {
        public TaskCompletionSource<(string? Outcome, RegisterFailure? Failure)> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(ReadOnlyMemory<byte> outcome) =>
            Ended.SetResult((Encoding.UTF8.GetString(outcome.Span), null));

        public override void Fail(RegisterFailure failure) => Ended.SetResult((null, failure));
    }

    private sealed class AppendFunction : IChangeFunction
    {
        public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
        {
            byte[] text = [.. current.Payload.GetValueOrDefault().Span, .. change];
            return new ChangeResult { Writes = true, Payload = text, Outcome = text };
        }
    }
}
