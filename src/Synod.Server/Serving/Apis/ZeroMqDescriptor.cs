using Synod.Api.ZeroMq;

namespace Synod.Server.Serving.Apis;

internal sealed class ZeroMqDescriptor() : ApiDescriptor("zeromq", "tcp", 5555)
{
    public override string Clients => "ZeroMQ clients";

    public override bool HasTls => false;

    protected override string ListenHelp =>
        "Addresses to listen on for ZeroMQ clients, comma-separated, e.g. tcp://127.0.0.1:5555 or "
        + "ipc:///run/synod.sock. [default: none]";

    public override string DevAdvice(IReadOnlyList<int> ports) => $"""
        ZeroMQ clients share the keys of etcd clients (package python3-zmq):
          python3 -c "import zmq; s = zmq.Context().socket(zmq.REQ); s.connect('{LocalUrl(ports[0])}'); \
            s.send_multipart([b'get', b'', b'1', b'greeting']); print(s.recv_multipart())"
        """;

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings) =>
        new(urls) { Connections = node => ZeroMqApi.For(node, urls, node.Http.Loggers) };
}
