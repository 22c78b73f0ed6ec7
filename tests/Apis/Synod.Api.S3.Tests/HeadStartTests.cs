using System.Text;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Api.S3.Tests;

/// <summary>A distant node begins a request with the bucket of an earlier read, and another node changes it.</summary>
public sealed class HeadStartTests
{
    private const string Enable = "<V><Status>Enabled</Status></V>";

    private readonly MemoryRegisters _registers = new();
    private readonly BlobNode _node;
    private readonly BlobNode _other;

    public HeadStartTests()
    {
        var now = DateTimeOffset.UnixEpoch;
        _other = new(new BlobOptions(), new(new NodeId(2), _registers, null!, null!, () => null, 1000, () => { }));
        var alone = new BlobMembers(Configuration.OfMajority(1), null, AreRegistersComplete: true);
        _node = new(new BlobOptions(), new(new NodeId(1), _registers, null!, null!, () => alone, 1, () => { })
        {
            Clock = () => now = now.AddSeconds(1), // Every read of a bucket is slow.
        });
        Assert.True(_node.Clock.CompareAsync().IsCompletedSuccessfully); // Otherwise a put would wait for the actor.
    }

    [Fact]
    public async Task Requests_use_the_bucket_that_was_created_again()
    {
        await CreateAsync();
        var old = (await _other.Catalog.ReadBucketAsync("bucket"))!;
        await CreateAgainAsync();
        await _other.Catalog.UpdateAsync(
            old.KeyOf("k"), record => record.With(new ObjectVersion("null", old.Created) { ETag = "late" }));
        Assert.Equal("NoSuchKey", await SendAsync(_node, "GET", "/bucket/k"));

        await CreateAgainAsync();
        Assert.Equal("", await SendAsync(_node, "PUT", "/bucket/k", "new"));
        Assert.Equal("new", await SendAsync(_other, "GET", "/bucket/k"));

        async Task CreateAgainAsync()
        {
            Assert.Equal("", await SendAsync(_other, "DELETE", "/bucket"));
            Assert.Equal("", await SendAsync(_other, "PUT", "/bucket"));
        }
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("PUT")]
    public async Task A_deleted_bucket_is_missing_at_once(string method)
    {
        await CreateAsync();
        await SendAsync(_other, "DELETE", "/bucket");
        Assert.Equal("NoSuchBucket", await SendAsync(_node, method, "/bucket/k"));
    }

    [Fact]
    public async Task A_put_obeys_versioning_that_was_enabled_through_another_node()
    {
        await CreateAsync();
        await SendAsync(_other, "PUT", "/bucket?versioning", Enable);
        Assert.Equal("", await SendAsync(_node, "PUT", "/bucket/k"));
        Assert.NotEqual(ObjectVersion.NullId, (await ReadAsync()).Current!.Id);
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("PUT")]
    public async Task A_bucket_that_was_closed_refuses_a_guest_and_stays_unwritten(string method)
    {
        await CreateAsync();
        await OpenAsync(Grants.PublicRead | Grants.PublicWrite);
        Assert.Equal("NoSuchKey", await SendAsync(_node, "GET", "/bucket/k", isGuest: true));
        await OpenAsync(Grants.None);
        Assert.Equal("AccessDenied", await SendAsync(_node, method, "/bucket/k", isGuest: true));
        Assert.Same(ObjectRecord.Empty, await ReadAsync());
    }

    /// <summary>The bucket has the same bytes before and after, so only its version shows the change.</summary>
    [Fact]
    public async Task A_guest_does_not_see_an_object_that_existed_only_while_the_bucket_was_closed()
    {
        const string Policy = """
            {"Statement": [
              {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::bucket/*"}]}
            """;
        await CreateAsync();
        await SendAsync(_other, "PUT", "/bucket?policy", Policy);
        Assert.Equal("NoSuchKey", await SendAsync(_node, "GET", "/bucket/k", isGuest: true));
        await SendAsync(_other, "DELETE", "/bucket?policy");
        await SendAsync(_other, "PUT", "/bucket/k", "secret");
        Before(2, async () =>
        {
            await SendAsync(_other, "PUT", "/bucket/k", "public");
            await SendAsync(_other, "PUT", "/bucket?policy", Policy);
        });
        Assert.Equal("public", await SendAsync(_node, "GET", "/bucket/k", isGuest: true));
    }

    [Fact]
    public async Task A_put_of_a_new_key_notices_a_deletion_of_its_bucket_just_before_its_commit()
    {
        await CreateAsync();
        _registers.Before = request =>
        {
            if (request is ChangeRequest { Change.Span: var change } && change.IndexOf("content"u8) >= 0)
            {
                _registers.Before = static _ => null;
                Assert.True(_other.Catalog.UpdateBucketAsync("bucket", static _ => null).IsCompletedSuccessfully);
            }
            return null;
        };
        Assert.Equal("NoSuchBucket", await SendAsync(_node, "PUT", "/bucket/k", "content"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Only_one_of_two_puts_creates_a_key(int step)
    {
        await CreateAsync();
        var first = "no answer";
        Before(step, async () => first = await SendAsync(_other, "PUT", "/bucket/k", "first", needsNewKey: true));
        var second = await SendAsync(_node, "PUT", "/bucket/k", "second", needsNewKey: true);
        Assert.Equal(("", "PreconditionFailed"), (first, second));
        Assert.Equal("first", await SendAsync(_node, "GET", "/bucket/k"));
    }

    private static Rights RightsOfGuest()
    {
        var store = new OrderedStore();
        AccessChange[] changes =
        [
            new(AccessAction.AddUser) { User = "root" },
            new(AccessAction.AddRole) { Role = "root" },
            new(AccessAction.GrantRole) { User = "root", Role = "root" },
            new(AccessAction.Enable),
        ];
        for (var i = 0; i < changes.Length; i++)
        {
            store.Apply(new Slot((ulong)i + 1), changes[i].ToCommand(), wantOutcome: false);
        }
        return store.Access.RightsOf(Caller.Anonymous);
    }

    /// <summary>Returns the body of the answer, or the code of the error.</summary>
    private static async Task<string> SendAsync(
        BlobNode node, string method, string target, string body = "", bool isGuest = false, bool needsNewKey = false)
    {
        using var call = Calls.Of(method, target, store: node);
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(body));
        using var answer = new MemoryStream();
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (content, content.Length);
        call.Http.Response.Body = answer;
        call.Http.Request.Headers.IfNoneMatch = needsNewKey ? "*" : null;
        call.Rights = isGuest ? RightsOfGuest() : AccessState.Initial.RightsOf(Caller.Anonymous);
        try
        {
            await Router.RunAsync(call);
            return Encoding.UTF8.GetString(answer.ToArray());
        }
        catch (S3Exception e)
        {
            return e.Code;
        }
    }

    private async Task CreateAsync()
    {
        await SendAsync(_other, "PUT", "/bucket");
        Assert.Equal("", await SendAsync(_node, "HEAD", "/bucket"));
    }

    private async Task<ObjectRecord> ReadAsync() =>
        await _other.Catalog.ReadAsync((await _other.Catalog.ReadBucketAsync("bucket"))!.KeyOf("k"));

    private Task<Bucket?> OpenAsync(Grants grants) => _other.Catalog.UpdateBucketAsync(
        "bucket", bucket => bucket! with { Settings = bucket.Settings with { Grants = grants } });

    private void Before(int step, Func<Task> act) => _registers.Before = _ =>
    {
        if (--step == 0)
        {
            Assert.True(act().IsCompletedSuccessfully);
        }
        return null;
    };
}
