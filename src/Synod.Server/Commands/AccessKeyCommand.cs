using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;
using Synod.Client.Etcd;
using Synod.Primitives.Network;
using Synod.Server.Actions;
using Synod.Server.CommandLine;

namespace Synod.Server.Commands;

/// <summary><c>synod access-key</c>: the keys with which S3 clients sign.</summary>
internal static class AccessKeyCommand
{
    private const string EndpointVariable = "SYNOD_S3_ENDPOINT";
    private const int AnswerBytesMax = 1 << 20;
    private const string Examples = """
        Examples:
          synod access-key create --profile prod --for alice                through the client port
          synod access-key create --user alice:PASSWORD --label backups     two lines for ~/.aws/credentials
          synod access-key list --user root:PASSWORD --for alice
          synod access-key revoke alice.0f3a9c1e5b7d2468 --user alice:PASSWORD

        A key has the rights of its user. It ends when it is revoked, with a new password, or with the certificate by
        which the user has created it.
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly Option<string> Endpoint = new("--endpoint")
    {
        Description = $"The address of a node for S3 clients. The default is ${EndpointVariable}, if it is set.",
        HelpName = "url",
        Recursive = true,
        DefaultValueFactory = _ => EndpointText.OfVariable(EndpointVariable, "http://127.0.0.1:9000"),
    };

    public static Command Build()
    {
        var owner = new Option<string>("--for") { Description = "Another user; only for root.", HelpName = "name" };
        var label = new Option<string>("--label") { Description = "What the key is for.", HelpName = "text" };
        var id = new Argument<string>("id") { Description = "The id of the key." };
        var command = new Command("access-key", "Manage the access keys of S3 clients.")
        {
            Endpoint,
            Bind(new("create", "Create a key, and print its id and secret.") { owner, label }, HttpMethod.Post,
                parsed => [("user", parsed.GetValue(owner)), ("label", parsed.GetValue(label))]),
            Bind(new("list", "Print id, time, state and label of each key.") { owner }, HttpMethod.Get,
                parsed => [("user", parsed.GetValue(owner))]),
            Bind(new("revoke", "End a key and its presigned URLs on all nodes.") { id }, HttpMethod.Delete,
                parsed => [("id", parsed.GetValue(id))]),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static Command Bind(
        Command command, HttpMethod method, Func<ParseResult, (string Name, string? Value)[]> parameters)
    {
        var endpoints = ClientCommands.EndpointsOption("Client addresses, in place of --endpoint.");
        command.Add(endpoints);
        var credentials = new CredentialOptions(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (login, text) = (credentials.Read(parsed), UrlSecrets.MaskEndpoints(parsed.GetRequiredValue(Endpoint)));
            if (UsesClientPort(parsed, endpoints))
            {
                var output = parsed.InvocationConfiguration.Output;
                var actions = new ClientActions(
                    parsed.GetRequiredValue(endpoints), Timeout, output, parsed.InvocationConfiguration.Error)
                {
                    Credentials = login,
                };
                return await actions.RunAsync(
                    async calls => output.Write(await calls
                        .AdministerS3Async($"access-keys/{command.Name}", parameters(parsed)).ConfigureAwait(false)),
                    isChange: method != HttpMethod.Get, cancellation).ConfigureAwait(false);
            }
            var url = text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text;
            if (!Uri.TryCreate(url, UriKind.Absolute, out var endpoint) || endpoint.Scheme is not ("http" or "https"))
            {
                throw new UserErrorException(
                    $"--endpoint: \"{text}\" is no address such as http://127.0.0.1:9000",
                    SynodCommandLine.ExitCodeUsage);
            }
            var query = parameters(parsed).Where(static each => each.Value is not null)
                .Select(static each => $"&{each.Name}={Uri.EscapeDataString(each.Value!)}");
            using var request = new HttpRequestMessage(
                method, new Uri(login.AddressOf(endpoint), "/?access-keys" + string.Concat(query)));
            var answer = await SendAsync(request, login, cancellation).ConfigureAwait(false);
            parsed.InvocationConfiguration.Output.Write(answer);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>An address for S3 that is given counts first. The default one counts only if none is given.</summary>
    private static bool UsesClientPort(ParseResult parsed, Option endpoints)
    {
        if (parsed.GetResult(Endpoint) is { Implicit: false })
        {
            return false;
        }
        var hasVariable = Profile.IsOverridden(parsed.CommandResult, ClientCommands.EndpointsVariable);
        return parsed.GetResult(endpoints) is { Implicit: false }
            || (!Profile.IsOverridden(parsed.CommandResult, EndpointVariable)
                && (hasVariable || Profile.Of(parsed.CommandResult) is not null));
    }

    private static async Task<string> SendAsync(
        HttpRequestMessage request, ClientCredentials login, CancellationToken cancellation)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectCallback = Connector.ConnectHttpAsync,
            SslOptions = login.TlsOptions(),
        };
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = AnswerBytesMax };
        request.Headers.Authorization = login.User.Length == 0 ? null : new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.User}:{login.Password}")));
        string reason;
        try
        {
            using var answer = await http.SendAsync(request, cancellation).ConfigureAwait(false);
            var body = await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            if (answer.IsSuccessStatusCode && answer.Content.Headers.ContentType?.MediaType == "text/plain")
            {
                return body;
            }
            reason = ClusterCalls.MessageIn(body) is { } message
                ? message + (login.User.Length == 0 ? " With --s3-keys-only, a certificate needs --endpoints." : "")
                : "this is no port for S3 clients of Synod; set --endpoint, or use --endpoints";
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            reason = e.GetBaseException().Message
                + (e is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                    ? " Check --cacert, or use http:// for a port without TLS."
                    : "");
        }
        throw new UserErrorException($"{request.RequestUri!.Authority}: {reason}", SynodCommandLine.ExitCodeFailure);
    }
}
