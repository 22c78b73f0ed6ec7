using System.Text;
using System.Xml;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.S3;
using Synod.Fuzz.Nodes;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.Hosting.Security;
using Synod.KeyValue.Access;
using Synod.Node.Limits;

namespace Synod.Fuzz.Clients;

/// <summary>Requests of S3 clients while authentication is on. Each part of the input is a request.</summary>
internal sealed class S3Target : FuzzTarget
{
    private const int RequestsMax = 6;

    private readonly Lazy<Users> _users = new(static () => new Users());

    public override string Name => "s3";

    public override string[] Assemblies => ["Synod.Api.S3", "Synod.Blobs"];

    public override IEnumerable<string> Words =>
    [
        "%00", "%01", "%ff", "%ef%bf%bf", "%c3%a9", "&#1;", "9223372036854775807", "2147483648", "-1",
        "ffffffffffffffff", "&continuation-token=", "&marker=", "&versionId=", "&part-number-marker=",
        "&response-expires=", "?acl", "\nexpires:", "<!DOCTYPE a>",
        "\nx-amz-checksum-sha256:", "\nx-amz-checksum-mode:ENABLED", "\nif-range:", "\nif-unmodified-since:",
        "\nx-amz-copy-source-if-match:", "\nx-amz-storage-class:", "<![CDATA[", "<?xml version=\"1.1\"?>",
    ];

    public override IEnumerable<byte[]> Seeds() => S3Scripts.All.Select(S3Scripts.SeedOf);

    protected override bool Run(byte[] input)
    {
        var users = _users.Value;
        var store = new ObjectStoreNode { Beside = users.Node };
        using var api = users.ApiOf(store);
        var (id, isAccepted) = ("", true);
        foreach (var part in Parts.Split(Parts.Join(S3Scripts.SeedOf(S3Scripts.Setup), input), RequestsMax + 2))
        {
            var text = Encoding.Latin1.GetString(part).Replace(S3Scripts.LastId, id, StringComparison.Ordinal);
            if (S3Request.Parse(text) is not { } request)
            {
                return false;
            }
            var (status, answer) = Serve(store, api, users.Signer.Sign(request));
            Require(
                status >= 400 || request["authorization"] is null
                    || request.Target.Contains("access-key", StringComparison.Ordinal)
                    || text.Contains(S3Signer.Placeholder, StringComparison.Ordinal),
                "a request with a wrong signature is served");
            (id, isAccepted) = (S3Scripts.IdIn(answer) ?? id, isAccepted && status < 400);
        }
        return isAccepted;
    }

    /// <summary>Returns the status, and the headers with the body.</summary>
    private static (int Status, string Answer) Serve(ObjectStoreNode store, S3Api api, S3Request request)
    {
        var (http, answer) = (new DefaultHttpContext(), new MemoryStream());
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = request.Target;
        request.Headers.ForEach(header => http.Request.Headers.Append(header.Name, header.Value));
        (http.Request.Method, http.Request.ContentLength) = (request.Method, request.Body.Length);
        (http.Request.Body, http.Response.Body) = (new PieceStream(Pieces(request.Body)), answer);
        store.Await(api.ServeAsync(http), "an answer");
        var (response, body) = (http.Response, Encoding.UTF8.GetString(answer.ToArray()));
        Require(response.StatusCode != 500, body);
        // The HTTP server throws an exception for each of these.
        Require(
            response.ContentLength is null || request.Method == "HEAD" || response.ContentLength == answer.Length,
            "the body has another length than the stated one");
        Require(response.StatusCode is not (204 or 304) || answer.Length == 0, "a body with a status that allows none");
        var headers = string.Join('\t', response.Headers.Select(static header => $"{header.Key}:{header.Value}"));
        Require(!headers.Any(static c => c is (< ' ' and not '\t') or > '~'), $"a header cannot be sent: {headers}");
        if (response.StatusCode >= 400 && request.Method != "HEAD")
        {
            using var reader = XmlReader.Create(new StringReader(body), new() { CheckCharacters = false });
            Require(reader.ReadToFollowing("Code"), "an error has no code");
        }
        return (response.StatusCode, $"{headers}\n{body}");
    }

    /// <summary>The key-value store with the user root. No request of S3 changes it, so all inputs share it.</summary>
    private sealed class Users
    {
        private readonly Authenticator _authenticator;

        public Users()
        {
            var options = new AuthenticationOptions { BcryptCost = AuthenticationOptions.BcryptCostMin };
            _authenticator = new Authenticator(Node.Store, options, StandingTime.Instance, NullLogger.Instance);
            Host = new HttpHost(
                new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance, StandingTime.Instance);
            var hash = _authenticator.Passwords.HashAsync("pw", default).GetAwaiter().GetResult();
            AccessChange[] changes =
            [
                new(AccessAction.AddUser) { User = "root", Secret = hash },
                new(AccessAction.AddRole) { Role = "root" },
                new(AccessAction.GrantRole) { User = "root", Role = "root" },
                new(AccessAction.Enable),
            ];
            Array.ForEach(changes, change => Node.Await(Node.Submit(change.ToCommand()), "a change of users"));
            var store = new ObjectStoreNode { Beside = Node };
            using var api = ApiOf(store);
            var login = S3Request.Parse(
                $"POST /?access-key\nauthorization:Basic {Convert.ToBase64String("root:pw"u8)}");
            Signer = new S3Signer(Serve(store, api, login!).Answer.Split('=')[^1].Trim());
        }

        public LogNode Node { get; } = new();

        public S3Signer Signer { get; }

        private HttpHost Host { get; }

        public S3Api ApiOf(ObjectStoreNode store) => new(
            new HostedNode(Node.Store, Host, null!, null!, null!)
            {
                Blobs = store.Node,
                Authenticator = _authenticator,
                Memory = new MemoryBudget(1L << 30, 0),
                Options = new NodeHostOptions
                {
                    Name = "n1",
                    DataDirectory = "",
                    ListenClientUrls = [],
                    AdvertiseClientUrls = [],
                    ListenPeerUrl = new("127.0.0.1", 0),
                    InitialCluster = [],
                },
                Clients = default,
            },
            [], NullLoggerFactory.Instance);
    }
}
