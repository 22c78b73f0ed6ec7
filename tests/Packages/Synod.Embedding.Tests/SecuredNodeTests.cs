using System.Reflection;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Hosting;
using Synod.Hosting.Security;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;
using Synod.Node.Stores.Groups;
using Synod.Transport.Tls;

namespace Synod.Embedding.Tests;

/// <summary>Embedded nodes with TLS and users.</summary>
public sealed class SecuredNodeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-node-").FullName;
    private readonly string[] _urls = [FreeUrl(), FreeUrl(), FreeUrl()];

    public SecuredNodeTests() => new CertificateAuthority(_directory).Create(DateTimeOffset.UtcNow, TimeSpan.FromDays(2));

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Members_connect_with_TLS_and_their_application_needs_no_login()
    {
        var starting = SynodNode.StartAsync(OptionsOf("n1"));
        await using var second = await SynodNode.StartAsync(OptionsOf("n2"));
        await using var first = await starting;
        foreach (var action in (AccessAction[])[AccessAction.AddUser, AccessAction.GrantRole, AccessAction.Enable])
        {
            var change = new Change(action);
            first.Host!.Store.Submit(change);
            await change.Ended.Task;
        }
        var status = await first.Client.Requests.ReadAsync(
            (invoker, options) => new Protocol.Etcd.Auth.AuthClient(invoker).AuthStatusAsync(new(), options), default);
        Assert.True(status.Enabled);
        (await first.Keys.PutAsync("key", "value")).EnsureDone();
        Assert.NotNull(await second.Keys.GetAsync("key"));
    }

    /// <summary>
    /// Redis, S3 and ZODB do not use the log of the users, so they could serve a revoked user without end.
    /// </summary>
    /// <remarks>There are three members, because the leader of two confirms a read alone.</remarks>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Users_that_no_quorum_has_confirmed_for_some_seconds_do_not_count(bool hasAppliedThem)
    {
        HostedNode? node = null;
        Task<SynodNode>[] starting =
            [SynodNode.StartAsync(OptionsOf("n2", 3)), SynodNode.StartAsync(OptionsOf("n3", 3))];
        var settings = HostSettings.Of(OptionsOf("n1", 3));
        await using var host = await NodeHost.StartAsync(
            settings with
            {
                HttpApis = [hosted => settings.HttpApis[0](node = hosted)],
                Groups = [new GroupOptions { Name = "more", Number = 1, Create = _ => new OrderedStore() }],
            },
            NullLoggerFactory.Instance);
        await using var second = await starting[0];
        await using var third = await starting[1];
        await Waiting.UntilAsync(() => Task.FromResult(host.HasLeader));
        foreach (var action in (AccessAction[])[AccessAction.AddUser, AccessAction.GrantRole, AccessAction.Enable])
        {
            var change = new Change(action);
            host.Store.Submit(change);
            await change.Ended.Task;
        }
        await Waiting.UntilAsync(() => Task.FromResult(second.Host!.Store.Membership.Catalogue.NeedsLogin));
        var time = new SetTime();
        var users = new Authenticator(
            hasAppliedThem ? node!.Node : Behind.Of(node!.Node), new AuthenticationOptions(), time,
            NullLogger.Instance);
        Assert.Null(await users.CatchUpAsync());
        time.Seconds += 60;
        await Waiting.UntilAsync(() => Task.FromResult(users.HasCaughtUp));
        await second.DisposeAsync();
        await third.DisposeAsync();
        time.Seconds += 4;
        Assert.True(users.HasCaughtUp);
        time.Seconds += 2;
        Assert.False(users.HasCaughtUp);
    }

    [Fact]
    public async Task A_command_names_no_caller_while_a_member_may_be_too_old_for_that()
    {
        HostedNode? node = null;
        var settings = HostSettings.Of(OptionsOf("n1"));
        await using var host = await NodeHost.StartAsync(
            settings with { HttpApis = [hosted => settings.HttpApis[0](node = hosted)] }, NullLoggerFactory.Instance,
            CancellationToken.None);
        var change = new Change(AccessAction.Disable) { Caller = new Caller("alice") };
        var before = change.Command.ToArray();
        node!.Node.Submit(change);
        Assert.Equal(before, change.Command.ToArray());
    }

    [Fact]
    public async Task A_member_with_TLS_does_not_listen_without_it()
    {
        var options = OptionsOf("n1");
        options.ListenUrl = "http://127.0.0.1:1";
        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => SynodNode.StartAsync(options));
        Assert.Contains("needs https:", refusal.Message, StringComparison.Ordinal);
    }

    private static string FreeUrl() => $"https://127.0.0.1:{TestPorts.Take()}";

    private SynodNodeOptions OptionsOf(string name, int members = 2)
    {
        new CertificateAuthority(_directory).Issue(name, ["127.0.0.1"], DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var options = new SynodNodeOptions
        {
            Name = name,
            DataDirectory = Path.Combine(_directory, name),
            CertificatesDirectory = _directory,
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        for (var i = 0; i < members; i++)
        {
            options.Members[$"n{i + 1}"] = _urls[i];
        }
        return options;
    }

    /// <summary>A node that has applied no change of users.</summary>
    public class Behind : DispatchProxy
    {
        private INode _node = null!;

        internal static INode Of(INode node)
        {
            var proxy = Create<INode, Behind>();
            ((Behind)proxy)._node = node;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == "get_Access" ? AccessState.Initial : targetMethod.Invoke(_node, args);
    }

    private sealed class SetTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }

    private sealed class Change(AccessAction action)
        : WriteRequest(new AccessChange(action) { User = AccessState.Root, Role = AccessState.Root }.ToCommand())
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Applied(Outcome outcome, OrderedStore store) => Ended.SetResult();

        public override void Fail(Failure failure) => Ended.SetResult();
    }
}
