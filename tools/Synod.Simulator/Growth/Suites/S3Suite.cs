using System.Xml.Linq;
using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulator.Growth.Suites;

/// <summary>A bucket with versioning and many objects. The requests use one key, which has many versions.</summary>
internal class S3Suite : Suite
{
    /// <summary>The content decides which members store a chunk, so the probes have the same at each size.</summary>
    private const int ProbeContents = 1_000_000;

    private const string Tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    private const string Versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

    private static readonly (string Name, string Document)[] Settings =
    [
        ("tagging", Tags),
        ("policy", """
            {"Version": "2012-10-17", "Statement":
            [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::bucket/*"}]}
            """),
        ("cors", """
            <CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>
            </CORSConfiguration>
            """),
        ("lifecycle", """
            <LifecycleConfiguration><Rule><ID>old</ID><Filter><Prefix>old/</Prefix></Filter><Status>Enabled</Status>
            <Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>
            """),
        ("publicAccessBlock", """
            <PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>
            """),
    ];

    private S3Client _client = null!;
    private int _contents;
    private string _upload = "";
    private string _partTag = "";

    public override Dimension[] Dimensions => [new("objects", 70), new("versions of the key", 20)];

    public override StoreName[] Stores => [StoreName.Objects];

    public override NodeWorldOptions Options => new() { Blobs = new() };

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        _client = new S3Client(cluster);
        await _client.SendAsync("PUT /bucket");
        // These objects get the version null. Only those cost a write when versioning is enabled.
        await RepeatAsync(sizes[0], i => PutAsync($"/bucket/a/{i:D6}"));
        await _client.SendAsync("PUT /bucket?versioning", Versioning);
        for (var versions = sizes.ElementAtOrDefault(1); versions > 0; versions--)
        {
            await PutAsync("/bucket/key");
        }
        _contents = ProbeContents;
    }

    public override IEnumerable<Probe> Probes() => [.. Content(), .. Metadata(), .. Buckets()];

    public override Task<IEnumerable<string>> OperationsAsync() => _client.FindOperationsAsync();

    protected Probe[] Content() =>
    [
        new("PUT /bucket/key", () => PutAsync("/bucket/key")),
        Request("GET /bucket/key"),
        Request("HEAD /bucket/key"),
        Request("PUT /bucket/key, a copy", "", ("x-amz-copy-source", "/bucket/a/000001")),
        Request("DELETE /bucket/key"),
        Request("POST /bucket?delete", "<Delete><Object><Key>key</Key></Object></Delete>"),
        new("GET /bucket, a page", () => _client.SendAsync("GET /bucket?list-type=2&max-keys=10")),
        new("GET /bucket, the folders", () => _client.SendAsync("GET /bucket?list-type=2&delimiter=/")),
        new("GET /bucket?versions, a page", () => _client.SendAsync("GET /bucket?versions&max-keys=10")),
        Request("GET /bucket?uploads"),
        new("POST /bucket/key?uploads", BeginUploadAsync),
        new("PUT /bucket/key?uploadId", PutPartAsync),
        new("GET /bucket/key?uploadId", () => _client.SendAsync($"GET {_upload}")),
        new("DELETE /bucket/key?uploadId", () => _client.SendAsync($"DELETE {_upload}"), UploadAsync),
        new("POST /bucket/key?uploadId", CompleteAsync, UploadAsync),
    ];

    private Probe[] Metadata() =>
    [
        Request("GET /bucket/key?attributes", "", ("x-amz-object-attributes", "ETag")),
        Request("PUT /bucket/key?acl", "", ("x-amz-acl", "private")),
        Request("GET /bucket/key?acl"),
        .. Setting("/bucket/key?tagging", Tags),
    ];

    private Probe[] Buckets() =>
    [
        Request("GET /"),
        new("PUT /bucket", () => _client.SendAsync($"PUT /new{++_contents}")),
        new("DELETE /bucket", () => _client.SendAsync("DELETE /empty"), () => _client.SendAsync("PUT /empty")),
        Request("HEAD /bucket"),
        Request("GET /bucket?location"),
        Request("GET /bucket?requestPayment"),
        Request("PUT /bucket?versioning", Versioning),
        Request("GET /bucket?versioning"),
        Request("PUT /bucket?acl", "", ("x-amz-acl", "private")),
        Request("GET /bucket?acl"),
        Request("GET /bucket?policyStatus"),
        .. Settings.SelectMany(setting => Setting($"/bucket?{setting.Name}", setting.Document)),
    ];

    private Probe[] Setting(string target, string document)
    {
        var put = Request($"PUT {target}", document);
        var delete = Request($"DELETE {target}");
        return
        [
            put with { PrepareAsync = delete.RunAsync },
            Request($"GET {target}"),
            delete with { PrepareAsync = put.RunAsync },
        ];
    }

    private Probe Request(string name, string body = "", params (string Name, string Value)[] headers) =>
        new(name, () => _client.SendAsync(Probe.OperationOf(name), body, headers));

    /// <summary>Stores new content that needs a chunk, and returns its tag.</summary>
    private async Task<string> PutAsync(string target) =>
        (await _client.SendAsync($"PUT {target}", $"{++_contents,5000}")).Headers.ETag!;

    private async Task BeginUploadAsync()
    {
        var answer = XElement.Parse((await _client.SendAsync("POST /bucket/key?uploads")).Body);
        _upload = $"/bucket/key?uploadId={answer.Element(answer.Name.Namespace + "UploadId")!.Value}";
    }

    private async Task PutPartAsync() => _partTag = await PutAsync($"{_upload}&partNumber=1");

    private async Task UploadAsync()
    {
        await BeginUploadAsync();
        await PutPartAsync();
    }

    private async Task CompleteAsync() => await _client.SendAsync($"POST {_upload}", $"""
        <CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{_partTag}</ETag></Part>
        </CompleteMultipartUpload>
        """);
}
