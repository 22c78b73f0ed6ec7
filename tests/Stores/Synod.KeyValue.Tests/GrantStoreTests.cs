using System.Text;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.KeyValue.Tests;

/// <summary>A permission names its store, and those of format 8 are migrated at the gate.</summary>
public sealed class GrantStoreTests
{
    private const string Name = "ann";

    private static readonly (GrantStore Store, string Name)[] s_data =
    [
        (GrantStore.S3, "s3/photos/a"), (GrantStore.S3, "s3/photos/ann/a"), (GrantStore.S3, "s3/private/a"),
        (GrantStore.Zodb, "zeo/1"), (GrantStore.Zodb, "zeo/12"), (GrantStore.Rows, "rows/shop/carts"),
        (GrantStore.Rows, "rows/shop/items"), (GrantStore.ZooKeeper, "zookeeper"),
    ];

    private static readonly string s_everything = string.Join(' ', s_data.Select(static data => data.Name));

    private AccessState _state = AccessState.Initial;

    public GrantStoreTests()
    {
        foreach (var name in new[] { AccessState.Root, Name })
        {
            Apply(new(AccessAction.AddUser) { User = name, Secret = "hash"u8.ToArray() });
            Apply(new(AccessAction.AddRole) { Role = name });
            Apply(new(AccessAction.GrantRole) { User = name, Role = name });
        }
        Apply(new(AccessAction.Enable));
    }

    private Rights Rights => _state.RightsOf(new Caller(Name));

    private string Readable => string.Join(
        ' ', s_data.Where(data => Rights.MayRead(data.Store, Bytes(data.Name))).Select(static data => data.Name));

    [Theory]
    [InlineData("s3/photos/", "s3/photos0", "s3/photos/a s3/photos/ann/a", "")]
    [InlineData("s3/photos/ann/", "s3/photos/ann0", "s3/photos/ann/a", "")]
    [InlineData("zeo/1", "", "zeo/1", "")]
    [InlineData("rows/shop/", "rows/shop0", "rows/shop/carts rows/shop/items", "")]
    [InlineData("rows/shop/carts", "", "rows/shop/carts", "")]
    [InlineData("zookeeper", "", "zookeeper", "")]
    [InlineData("\0", "\0", null, "")]
    [InlineData("shop/", "shop0", "", "")]
    [InlineData("zookeeper/", "zookeeper0", "", "")]
    [InlineData("zoo", "zop", "", "ZooKeeper")]
    [InlineData("s3", "s4", "", "S3")]
    [InlineData("s3/p", "s3/q", "", "S3")]
    [InlineData("s3/photos/", "s3/q", "", "S3")]
    [InlineData("zeo/1", "zeo/2", "", "Zodb")]
    [InlineData("p", "t", "", "S3 Rows")]
    [InlineData("s3/photos/", "\0", "", "S3 Zodb ZooKeeper")]
    public void The_gate_keeps_what_was_meant_for_a_store_and_names_what_ends(
        string key, string end, string? kept, string ending)
    {
        Grant(GrantStore.All, AccessMode.ReadWrite, key, end);
        var revision = _state.Revision;
        Assert.Equal(ending, string.Join(' ', EndingRight.In(_state).Select(static right => right.Store)));

        Apply(new(AccessAction.OpenGate));

        Assert.Equal(kept ?? s_everything, Readable);
        Assert.Equal(Readable.Contains("zookeeper", StringComparison.Ordinal), Rights.Subtrees.Count > 0);
        Assert.True(Rights.MayWrite(Bytes(key), Bytes(end)));
        Assert.Equal(revision, _state.Revision);
    }

    [Fact]
    public void The_command_that_a_warning_names_keeps_the_right_and_ends_the_warning()
    {
        Grant(GrantStore.All, AccessMode.Read, "zoo", "zop");
        Assert.EndsWith("synod user add ann --zookeeper --read-only.", Assert.Single(EndingRight.In(_state)).Remedy);
        Grant(GrantStore.All, AccessMode.Read, "zookeeper", "");
        Assert.Empty(EndingRight.In(_state));
    }

    [Fact]
    public void Before_the_gate_a_store_is_refused_as_the_last_release_refuses_it() =>
        Assert.Equal(StoreError.Malformed, AccessRules.Apply(ref _state, ChangeOf(GrantStore.Keys, default, "a", "")));

    [Fact]
    public void A_permission_opens_only_its_store_also_if_it_was_proposed_before_the_gate()
    {
        Apply(new(AccessAction.OpenGate));
        Grant(GrantStore.All, AccessMode.ReadWrite, "z", "{");
        Grant(GrantStore.Keys, AccessMode.ReadWrite, "rows/shop/", "rows/shop0");
        Grant(GrantStore.S3, AccessMode.ReadWrite, "s3/private/", "s3/private0");

        Assert.Equal("s3/private/a", Readable);
        Assert.False(Rights.MayRead("s3/private/a"u8));
    }

    [Theory]
    [InlineData(GrantStore.Keys)]
    [InlineData(GrantStore.S3)]
    internal void A_migrated_permission_is_repeated_lowered_and_revoked_as_it_was_given(GrantStore store)
    {
        Grant(GrantStore.All, AccessMode.ReadWrite, "s3/private/", "s3/private0");
        Grant(GrantStore.All, AccessMode.ReadWrite, "s3/photos/", "s3/photos0");
        Apply(new(AccessAction.OpenGate));

        Grant(store, AccessMode.ReadWrite, "s3/private/", "s3/private0");
        Assert.True(Rights.MayWrite(GrantStore.S3, "s3/private/a"u8) && Rights.MayWrite("s3/private/a"u8));
        Grant(store, AccessMode.Read, "s3/private/", "s3/private0");
        Assert.False(Rights.MayWrite(GrantStore.S3, "s3/private/a"u8) || Rights.MayWrite("s3/private/a"u8));
        Apply(ChangeOf(store, default, "s3/photos/", "s3/photos0", AccessAction.RevokeKeys));
        Assert.False(Rights.MayRead(GrantStore.S3, "s3/photos/a"u8) || Rights.MayRead("s3/photos/a"u8));
    }

    [Fact]
    public void The_key_of_earlier_backups_serves_a_user_only_until_its_next_password()
    {
        Apply(new(AccessAction.SetTokenKey) { Secret = "old"u8.ToArray() });
        Apply(new(AccessAction.OpenGate));
        Grant(GrantStore.Keys, AccessMode.Read, "a", "");
        Apply(new(AccessAction.GrantRole) { User = Name, Role = AccessState.Root });
        Assert.True(_state.TokenKey.IsEmpty);
        Assert.Equal("old"u8, _state.Users[Name].FormerKey.Span);

        Apply(new(AccessAction.ChangePassword) { User = Name, Secret = "new"u8.ToArray() });
        Assert.True(_state.Users[Name].FormerKey.IsEmpty);
        Assert.All(
            _state.ToChanges(withSecrets: false),
            static change => Assert.True(change.Secret.IsEmpty || change.Action == AccessAction.AddUser));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Behind_the_gate_the_key_outlasts_the_start_of_authentication_but_never_its_end(bool isBehindGate)
    {
        Apply(new(AccessAction.GrantRole) { User = AccessState.Root, Role = AccessState.Root });
        Apply(new(AccessAction.Disable));
        if (isBehindGate)
        {
            Apply(new(AccessAction.OpenGate));
        }
        Apply(new(AccessAction.SetTokenKey) { Secret = "early"u8.ToArray() });
        Apply(new(AccessAction.Disable));

        Apply(new(AccessAction.Enable));
        Assert.Equal(isBehindGate, !_state.TokenKey.IsEmpty);

        Apply(new(AccessAction.SetTokenKey) { Secret = "later"u8.ToArray() });
        Apply(new(AccessAction.Disable));
        Apply(new(AccessAction.Enable));
        Assert.True(_state.TokenKey.IsEmpty);
    }

    /// <summary>Otherwise a member that starts from a snapshot would have other rights than its peers.</summary>
    [Fact]
    public void A_snapshot_has_the_same_permissions_after_any_changes()
    {
        (string Key, string End)[] intervals = [("\0", "\0"), ("s3/photos/", "s3/photos0"), ("zoo", "zop")];
        var random = new Random(1);
        Apply(new(AccessAction.SetTokenKey) { Secret = "old"u8.ToArray() });
        Apply(new(AccessAction.OpenGate));
        for (var step = 0; step < 500; step++)
        {
            var (key, end) = intervals[random.Next(intervals.Length)];
            var action = random.Next(4) == 0 ? AccessAction.RevokeKeys : AccessAction.GrantKeys;
            var (store, mode) = ((GrantStore)random.Next(3), (AccessMode)random.Next(3));
            AccessRules.Apply(ref _state, ChangeOf(store, mode, key, end, action));

            var copy = AccessState.Initial;
            foreach (var change in _state.ToChanges())
            {
                var reader = new Commands.CommandReader(change.ToCommand());
                reader.Begin();
                Assert.Equal(StoreError.None, AccessRules.Apply(ref copy, reader.Access()));
            }
            Assert.Equal(CommandsOf(_state), CommandsOf(copy));
        }

        static IEnumerable<byte[]> CommandsOf(AccessState state) => state.ToChanges().Select(static c => c.ToCommand());
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static AccessChange ChangeOf(
        GrantStore store, AccessMode mode, string key, string end, AccessAction action = AccessAction.GrantKeys) =>
        new(action) { Role = Name, Grant = new(mode, Bytes(key), Bytes(end)) { Store = store } };

    private void Grant(GrantStore store, AccessMode mode, string key, string end) =>
        Apply(ChangeOf(store, mode, key, end));

    private void Apply(AccessChange change) => Assert.Equal(StoreError.None, AccessRules.Apply(ref _state, change));
}
