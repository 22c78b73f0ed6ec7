using System.Text;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Services;
using Synod.Hosting.Metrics;

namespace Synod.Api.Etcd.Metrics;

/// <summary>
/// The metrics of etcd's gRPC server, with the same names, labels and codes. All counters exist from the start with the
/// value 0; otherwise <c>rate()</c> would miss the first call.
/// </summary>
internal static class GrpcMetrics
{
    private static readonly GrpcCode[] s_codes = Enum.GetValues<GrpcCode>();

    /// <summary>Writes all families.</summary>
    public static void WriteTo(StringBuilder text, IReadOnlyList<GrpcMethod> methods)
    {
        Write("grpc_server_started_total", "Started calls.", method => method.Started);
        Write("grpc_server_msg_received_total", "Messages received from clients.", method => method.Received.Messages);
        Write("grpc_server_msg_sent_total", "Messages sent to clients.", method => method.Sent.Messages);
        WriteEndings(text, methods);
        new HistogramFamily(
            "grpc_server_handling_seconds", "The time from a call's headers to its end; a stream counts when it ends.",
            [.. methods.Where(HasHistogram).Select(method => new HistogramSeries(LabelsOf(method), method.Latency))])
            .WriteTo(text);
        PrometheusText.Single(
            text, "etcd_network_client_grpc_received_bytes_total", "counter",
            "Bytes of messages received from clients.",
            methods.Sum(method => method.Received.Bytes));
        PrometheusText.Single(
            text, "etcd_network_client_grpc_sent_bytes_total", "counter", "Bytes of messages sent to clients.",
            methods.Sum(method => method.Sent.Bytes));

        void Write(string name, string help, Func<GrpcMethod, long> value)
        {
            PrometheusText.Header(text, name, "counter", help);
            foreach (var method in methods)
            {
                PrometheusText.Sample(text, name, LabelsOf(method), value(method));
            }
        }
    }

    /// <summary>Most methods are never called, and their empty histograms would be half of the page.</summary>
    private static bool HasHistogram(GrpcMethod method) => method.Started > 0 || method.Service.Name == KvService.Name;

    private static void WriteEndings(StringBuilder text, IReadOnlyList<GrpcMethod> methods)
    {
        const string Name = "grpc_server_handled_total";
        PrometheusText.Header(text, Name, "counter", "Ended calls, by code.");
        foreach (var method in methods)
        {
            var labels = LabelsOf(method);
            foreach (var code in s_codes)
            {
                PrometheusText.Sample(
                    text, Name, $"grpc_code=\"{code.StandardName()}\",{labels}", method.Endings(code));
            }
        }
    }

    private static string LabelsOf(GrpcMethod method) =>
        $"grpc_method=\"{method.Name}\",grpc_service=\"{method.Service.Name}\",grpc_type=\"{method.Type}\"";
}
