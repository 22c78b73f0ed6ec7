using System.Text;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Metadata;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.Registers.Requests;

namespace Synod.Api.S3.Tests;

/// <summary>Conditional requests through a member without a vote, whose voter dies or has a full disk.</summary>
public sealed class LearnerWriteTests
{
    private static readonly Bucket Bucket = PlacedNodes.Bucket;
    private static readonly ObjectKey Key = Bucket.KeyOf("k");

    private static readonly ObjectVersion Old =
        new(ObjectVersion.NullId, Bucket.Created) { ETag = "old", Inline = "old"u8.ToArray() };

    private readonly PlacedNodes _cluster = new(4);

    public static TheoryData<string> Requests => ["create", "replace", "copy", "copy onto itself", "delete", "abort"];

    private PlacedNodes.Member Voter => _cluster.Members[0];

    private PlacedNodes.Member Learner => _cluster.Members[3];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Requests))]
    public void A_request_succeeds_if_only_the_answer_of_its_voter_is_lost(string request)
    {
        Begin(request);
        var isLost = false;
        BeforeWrite(write =>
        {
            Voter.Submit(new Repeated(write));
            isLost = true;
        });
        Send(Learner, request);
        Assert.True(isLost);
        Assert.InRange(Assert.Throws<S3Exception>(() => Send(Voter, request)).Status, 404, 412);
    }

    /// <summary>Both requests have the same content and the same time.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Requests))]
    public void Only_one_of_two_equal_requests_succeeds(string request)
    {
        Begin(request);
        Task? rival = null;
        BeforeWrite(_ => rival = SendAsync(Voter.Node, request));
        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(() => Send(Learner, request)).Failure);
        Assert.True(rival!.IsCompletedSuccessfully);
    }

    [Fact]
    public void An_abort_does_not_succeed_after_the_upload_was_completed_and_its_object_deleted()
    {
        Begin("abort");
        BeforeWrite(_ => Assert.True(CompleteAndDeleteAsync().IsCompletedSuccessfully));
        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(() => Send(Learner, "abort")).Failure);

        async Task CompleteAndDeleteAsync()
        {
            using var call = Calls.Of("POST", "/b/k?uploadId=u", store: Voter.Node);
            using var body = new MemoryStream(Encoding.UTF8.GetBytes(
                $"<C><Part><PartNumber>1</PartNumber><ETag>{new string('0', 32)}</ETag></Part></C>"));
            (call.Http.Request.Body, call.Http.Request.ContentLength) = (body, body.Length);
            await MultipartOperations.CompleteAsync(call, Bucket, Key);
            await Voter.Node.Catalog.UpdateAsync(Key, record => record.WithoutVersion(ObjectVersion.NullId));
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("delete")]
    [InlineData("abort")]
    public void A_removal_works_on_full_disks_and_leaves_nothing_after_a_pass(string request)
    {
        Begin(request);
        FillDisks();
        Send(Learner, request);
        _cluster.Wait(seconds: 45);
        _cluster.Run(Voter, async node => Assert.Same(ObjectRecord.Empty, await node.Catalog.ReadAsync(Key)));
    }

    [Fact]
    public void An_object_of_a_conditional_put_can_be_deleted_on_full_disks()
    {
        Send(Learner, "create");
        FillDisks();
        _cluster.Run(Voter, async node =>
        {
            using var call = Calls.Of("DELETE", "/b/k", store: node);
            await DeleteOperations.DeleteAsync(call, Bucket);
            Assert.Null((await node.Catalog.ReadAsync(Key)).Current);
        });
        Assert.Equal(BlobFailure.NoSpace, Assert.Throws<BlobException>(() => Send(Learner, "create")).Failure);
    }

    [Fact]
    public void A_conditional_deletion_leaves_nothing_that_a_client_sees()
    {
        Begin("delete");
        Send(Learner, "delete");
        _cluster.Run(Learner, async node =>
        {
            Assert.NotEmpty((await node.Catalog.ReadAsync(Key)).Running);
            using var call = Calls.Of("GET", "/b", store: node);
            using var answers = new MemoryStream();
            call.Http.Response.Body = answers;
            await new Listing(call, Bucket).SendObjectsAsync();
            await new Listing(call, Bucket).SendVersionsAsync();
            await new Listing(call, Bucket).SendUploadsAsync();
            var text = Encoding.UTF8.GetString(answers.ToArray());
            Assert.Contains("ListMultipartUploadsResult", text, StringComparison.Ordinal);
            Assert.DoesNotContain("<Key>", text, StringComparison.Ordinal);
            await BucketOperations.DeleteAsync(call, Bucket);
            Assert.Null(await node.Catalog.ReadBucketAsync(Bucket.Name));
        });
    }

    private static async Task SendAsync(BlobNode node, string request)
    {
        using var call = Calls.Of("PUT", request == "abort" ? "/b/k?uploadId=u" : "/b/k", store: node);
        (call.Rights, call.Http.Request.ContentLength) = (AccessState.Initial.RightsOf(Caller.Anonymous), 0);
        var headers = call.Http.Request.Headers;
        switch (request)
        {
            case "create" or "replace":
                headers[request == "create" ? "if-none-match" : "if-match"] = request == "create" ? "*" : Old.ETag;
                await PutOperations.PutAsync(call, Bucket, Key);
                break;
            case "copy":
                (headers["x-amz-copy-source"], headers["if-none-match"]) = ("b/source", "*");
                await CopyOperations.CopyAsync(call, Bucket, Key);
                break;
            case "copy onto itself":
                (headers["x-amz-copy-source"], headers["x-amz-metadata-directive"]) = ("b/k", "REPLACE");
                headers["x-amz-copy-source-if-unmodified-since"] = "Sat, 01 Jan 2000 00:00:00 GMT";
                await CopyOperations.CopyAsync(call, Bucket, Key);
                break;
            case "delete":
                headers["if-match"] = Old.ETag;
                await DeleteOperations.DeleteAsync(call, Bucket);
                break;
            default:
                await MultipartOperations.AbortAsync(call, Key);
                break;
        }
    }

    private void Send(PlacedNodes.Member through, string request) =>
        _cluster.Run(through, node => SendAsync(node, request));

    private void Begin(string request) => _cluster.Run(Voter, async node =>
    {
        var part = new Part(1, new Extent(1, 0), new string('0', 32), Bucket.Created);
        await node.Catalog.UpdateAsync(Bucket.KeyOf("source"), record => request == "copy" ? record.With(Old) : record);
        await node.Catalog.UpdateAsync(Key, record => request switch
        {
            "abort" => record.With(new Multipart(Old with { UploadId = "u" }, [part])),
            // The key has a version of its register, so the first write is the decisive one.
            "create" or "copy" => record.With(Old with { ETag = "", Inline = default }),
            _ => record.With(Old),
        });
    });

    /// <summary>The voter of the next write runs an action instead, and does not answer.</summary>
    private void BeforeWrite(Action<ChangeRequest> action)
    {
        var writes = 0;
        _cluster.Members.ForEach(voter => voter.Before = request =>
        {
            if (request is not ChangeRequest write || writes++ > 0)
            {
                return null;
            }
            action(write);
            return RegisterFailure.Unknown;
        });
    }

    private void FillDisks() => _cluster.Members.ForEach(static voter => voter.Before = static request =>
        request is ChangeRequest write && new CompareAndSet().TakesSpace(write.Change.Span)
            ? RegisterFailure.NoSpace
            : null);

    private sealed class Repeated(ChangeRequest write) : ChangeRequest(write.Key, write.Change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => Assert.False(outcome.IsEmpty);

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
