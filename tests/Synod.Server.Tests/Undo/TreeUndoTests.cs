using System.Text;
using Synod.Client.Etcd;
using Synod.Contracts.Messages;
using Synod.Server.Undo;
using Synod.Server.Undo.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class TreeUndoTests : UndoTest
{
    private TreeClient Client => field ??= new(
        new Target(() => TreeAddress, ClientCredentials.None, TimeSpan.FromMinutes(1), Deadline), [.. Paths.Root]);

    [Fact]
    public async Task A_subtree_returns_with_its_ancestors_and_acls_but_without_ephemeral_or_expired_nodes()
    {
        await CreateAsync(
            "/apps=top", "/apps/shop=1", "/apps/shop/a=2", "/apps/shop/a-b=3", "/apps/shop/a/c=4", "/apps/shop2=5");
        await CreateAsync("/apps/shop/fixed", "6", CreateMode.Persistent, Acls.ReadOnly);
        await CreateAsync("/apps/shop/lock", "", CreateMode.Ephemeral, Acls.Open);
        await CreateAsync("/apps/shop/box", "", CreateMode.Container, Acls.Open);
        await CreateAsync("/apps/shop/brief", "", CreateMode.Ttl, Acls.Open, ttl: 1);
        await CreateAsync("/apps/shop/long", "", CreateMode.Ttl, Acls.Open, ttl: 600_000);
        await BackUpAsync();
        await DeleteAsync("/apps");

        Assert.Equal("create 8", await UndoAsync("--zookeeper /apps/shop"));

        Assert.Equal(
            "/apps=top /apps/shop=1 /apps/shop/a=2 /apps/shop/a/c=4 /apps/shop/a-b=3 /apps/shop/box= "
            + "/apps/shop/fixed=6 /apps/shop/long=",
            await AllAsync("/apps"));
        Assert.Equal(ErrorCode.NoAuth, (await SetAsync("/apps/shop/fixed", "7")).Error);
        await SetAsync("/apps", "outside");
        Assert.StartsWith(
            "equal 8, ephemeral 1", await UndoAsync("--zookeeper /apps/shop --replace"), StringComparison.Ordinal);
        Assert.Equal("create 1", await UndoAsync("--zookeeper /"));
    }

    [Fact]
    public async Task New_sequential_nodes_sort_after_those_that_have_returned()
    {
        await CreateAsync("/queue=", "/queue/at-1700000000=");
        var last = "";
        for (var i = 0; i < 300; i++)
        {
            last = await CreateAsync("/queue/item-", "", CreateMode.Sequential, Acls.Open);
            await (i < 298 ? DeleteAsync(last) : Task.CompletedTask);
        }
        var saved = await AllAsync("/queue");
        await BackUpAsync();
        await DeleteAsync("/queue");

        Assert.Equal("create 4", await UndoAsync("--zookeeper /queue"));

        Assert.Equal(saved, await AllAsync("/queue"));
        var next = await CreateAsync("/queue/item-", "", CreateMode.Sequential, Acls.Open);
        Assert.True(string.CompareOrdinal(next, last) > 0, $"{next} follows {last}");
    }

    [Fact]
    public async Task A_node_that_is_created_anew_after_the_plan_stays_although_it_has_the_same_version()
    {
        await CreateAsync("/app=", "/app/a=1", "/app/b=1", "/app/c=1");
        await BackUpAsync();
        await DeleteAsync("/app");
        await CreateAsync("/app=", "/app/a=2", "/app/b=2", "/app/new=2", "/app/new/child=2", "/app/newer=2");
        AfterPlan = async () =>
        {
            await DeleteAsync("/app/b");
            await CreateAsync("/app/b=3", "/app/c=3");
            await SetAsync("/app/newer", "3");
        };

        Assert.Equal("replace 1, delete 2, conflict 3", await UndoAsync("--zookeeper /app --replace --delete", 1));

        Assert.Equal("/app= /app/a=1 /app/b=3 /app/c=3 /app/newer=3", await AllAsync("/app"));
    }

    public override async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await base.DisposeAsync();
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string TextIn(TreeReply reply) => Encoding.UTF8.GetString(new JuteReader(reply.Body.Span).Buffer());

    private Task<TreeReply> CallAsync(OpCode op, string path, Action<ByteWriter> rest) =>
        Client.CallAsync(TreeRequest.Of(op, Bytes(path), rest));

    private async Task CreateAsync(params string[] pairs)
    {
        foreach (var pair in pairs.Select(static each => each.Split('=')))
        {
            await CreateAsync(pair[0], pair[1], CreateMode.Persistent, Acls.Open);
        }
    }

    private async Task<string> CreateAsync(string path, string data, CreateMode mode, byte[] acl, long ttl = 0)
    {
        var reply = await CallAsync(ttl > 0 ? OpCode.CreateTtl : OpCode.Create, path, body =>
        {
            body.Buffer(Bytes(data));
            body.Raw(acl);
            body.Int((int)mode);
            if (ttl > 0)
            {
                body.Long(ttl);
            }
        });
        Assert.Equal(ErrorCode.Ok, reply.Error);
        return TextIn(reply);
    }

    private Task<TreeReply> SetAsync(string path, string data) => CallAsync(OpCode.SetData, path, body =>
    {
        body.Buffer(Bytes(data));
        body.Int(Write.AnyVersion);
    });

    private async Task<List<string>> ChildrenAsync(string path)
    {
        var reply = await Client.CallAsync(TreeRequest.Read(OpCode.GetChildren, Bytes(path)));
        var reader = new JuteReader(reply.Body.Span);
        List<string> children = [];
        for (var count = reader.Count(); count > 0; count--)
        {
            children.Add($"{path}/{Encoding.UTF8.GetString(reader.Buffer())}");
        }
        return [.. children.Order(StringComparer.Ordinal)];
    }

    private async Task DeleteAsync(string path)
    {
        foreach (var child in await ChildrenAsync(path))
        {
            await DeleteAsync(child);
        }
        await CallAsync(OpCode.Delete, path, static body => body.Int(Write.AnyVersion));
    }

    private async Task<string> AllAsync(string path)
    {
        var text = $"{path}={TextIn(await Client.CallAsync(TreeRequest.Read(OpCode.GetData, Bytes(path))))}";
        foreach (var child in await ChildrenAsync(path))
        {
            text += $" {await AllAsync(child)}";
        }
        return text;
    }
}
