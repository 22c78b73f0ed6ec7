using Google.Protobuf;
using Synod.Api.Etcd.Coordination;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;
using Synod.Node.Settings;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Services;

/// <summary>The service <c>Cluster</c>: lists and changes the members.</summary>
internal sealed class ClusterService(GrpcService service, INode node, ApiIdentity identity, EtcdApiOptions options)
{
    public GrpcMethod[] Methods =>
    [
        service.Unary("MemberList", MemberListRequest.Parser, (request, answer) => new MessageReadCall(
            request.Linearizable, answer, _ => Listed(request))),
        Change(
            "MemberAdd", MemberAddRequest.Parser, static r => new AddMember(UrlIn(r.PeerURLs), r.IsLearner, NameIn(r)),
            Added),
        Change(
            "MemberRemove", MemberRemoveRequest.Parser, static r => new RemoveMember(r.ID),
            _ => new MemberRemoveResponse { Header = Header, Members = { Members } }),
        Change(
            "MemberUpdate", MemberUpdateRequest.Parser, static r => new MoveMember(r.ID, UrlIn(r.PeerURLs)),
            _ => new MemberUpdateResponse { Header = Header, Members = { Members } }),
        Change(
            "MemberPromote", MemberPromoteRequest.Parser, static r => new PromoteMember(r.ID),
            _ => new MemberPromoteResponse { Header = Header, Members = { Members } }),
    ];

    /// <summary>Its revision is 0, because the members are not part of the store.</summary>
    private ResponseHeader Header => identity.Now.Header(0);

    private IEnumerable<Member> Members => node.Members.Select(MessageOf);

    private static Member MessageOf(Engine.Member member) => new()
    {
        ID = member.PublicId,
        Name = member.Name,
        PeerURLs = { member.PeerUrls },
        ClientURLs = { member.ClientUrls },
        IsLearner = member.IsLearner,
    };

    private static string UrlIn(IList<string> urls) =>
        urls is [var text] && NodeUrl.TryParsePeer(text, out var url, out _) && !url.IsWildcard && IsPlain($"{url}")
            ? url.ToString()
            : throw new CallRefusedException(new(GrpcCode.InvalidArgument, "etcdserver: given member URLs are invalid"));

    private static string NameIn(MemberAddRequest request) => IsPlain(request.Name) ? request.Name
        : throw new CallRefusedException(new(GrpcCode.InvalidArgument, "etcdserver: given member name is invalid"));

    /// <summary>Whether a name or an address can be a part of <c>--initial-cluster</c>.</summary>
    private static bool IsPlain(string text) =>
        text.Length <= MemberEntry.TextCharactersMax && !text.Any(static c => char.IsControl(c) || c is ',' or '=');

    /// <summary>Clients of etcd recognise an error by its exact text, so etcd's text is used where it has one.</summary>
    private static GrpcStatus StatusOf(MemberRefusal refusal) => refusal switch
    {
        MemberRefusal.NotFound => new(GrpcCode.NotFound, "etcdserver: member not found"),
        _ => new(GrpcCode.FailedPrecondition, "etcdserver: " + refusal switch
        {
            MemberRefusal.PeerUrlExists => "Peer URLs already exists",
            MemberRefusal.NameExists => "another member has this name",
            MemberRefusal.NotLearner => "can only promote a learner member",
            MemberRefusal.LearnerNotReady => "can only promote a learner member which is in sync with leader",
            MemberRefusal.QuorumNeedsMember => "re-configuration failed due to not enough started members",
            MemberRefusal.TooManyMembers => "a cluster has at most 31 members at a time, and 255 in its life",
            _ => "the previous change of members is still in progress, or the other voters have not proved that they "
                + "have and serve every store (see synod status); try again later",
        }),
    };

    private MemberListResponse Listed(MemberListRequest request) => new()
    {
        Header = Header,
        Members = { Members, request.WithLeaving ? node.LeavingMembers.Select(MessageOf) : [] },
    };

    private MemberAddResponse Added(MemberList list) => new()
    {
        Header = Header,
        Member = Members.FirstOrDefault(member => member.ID == list.Members[^1].PublicId),
        Members = { Members },
    };

    private UnaryMethod Change<T>(
        string name, MessageParser<T> parser, Func<T, MemberChange> change, Func<MemberList, IMessage> done)
        where T : class, IMessage<T> => service.Waiting(
        name, parser,
        async (request, call, ends) => done(await RunAsync(change(request), call, ends).ConfigureAwait(false)),
        request => SubjectOf(change(request)));

    private Task<MemberList> RunAsync(MemberChange change, WaitingCall call, CancellationToken ends) =>
        call.AuditAsync(() => ProposeAsync(change, call, ends));

    private AuditObject SubjectOf(MemberChange change) => change switch
    {
        AddMember add => AuditObject.Of("name", add.Name).And("url", add.PeerUrl),
        MoveMember move => SubjectOf(move.PublicId).And("url", move.PeerUrl),
        RemoveMember remove => SubjectOf(remove.PublicId),
        _ => SubjectOf(((PromoteMember)change).PublicId),
    };

    private AuditObject SubjectOf(ulong id) => AuditObject.Of("member", $"{id:x}")
        .And("name", node.Members.FirstOrDefault(member => member.PublicId == id)?.Name);

    private async Task<MemberList> ProposeAsync(MemberChange change, WaitingCall call, CancellationToken ends)
    {
        // This linearizable read needs the role root. After it, the node knows every change that was acknowledged.
        await new StoreAccess(node, call.Caller) { KeepsCodes = true }
            .ReadAsync(static (_, _) => false, static _ => true, ends).ConfigureAwait(false);
        if (RefusalOfPeerUrl(change) is { } refusal)
        {
            throw new CallRefusedException(new(GrpcCode.FailedPrecondition, refusal));
        }
        var request = new ChangeRequest(change) { Caller = call.Caller };
        node.Submit(request);
        return await request.Ended.Task.ConfigureAwait(false);
    }

    private string? RefusalOfPeerUrl(MemberChange change) =>
        ((change as AddMember)?.PeerUrl ?? (change as MoveMember)?.PeerUrl) is { } text
        && NodeUrl.TryParsePeer(text, out var url, out _)
            ? options.RefusalOfPeerUrl?.Invoke(
                url, node.Members.SelectMany(static m => m.PeerUrls), change is MoveMember)
            : null;

    private sealed class ChangeRequest(MemberChange change) : MemberChangeRequest(change)
    {
        public TaskCompletionSource<MemberList> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(MemberList list) => Ended.SetResult(list);

        public override void Refused(MemberRefusal refusal) =>
            Ended.SetException(new CallRefusedException(StatusOf(refusal)));

        public override void Fail(Failure failure) =>
            Ended.SetException(new CallRefusedException(EtcdErrors.Of(failure)));
    }
}
