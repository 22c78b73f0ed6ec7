namespace Synod.Benchmark.Running;

/// <summary>A wrong answer, a server that does not start, or a wrong command line.</summary>
internal sealed class BenchmarkException(string message) : Exception(message);
