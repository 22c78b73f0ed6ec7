using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Registers;

/// <summary>Registers in the memory of one process, with the same change function as real ones.</summary>
internal sealed class MemoryRegisters(IChangeFunction function, TimeProvider time) : IRegisterNode
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<byte[], Register> _registers = new(KeyOrder.Instance);
    private ulong _lastVersion;
    private DateTimeOffset? _stoppedAt;

    /// <summary>Decides whether a request fails; by default none does.</summary>
    public Func<RegisterRequest, RegisterFailure?> FailureOf { get; set; } = _ => null;

    /// <summary>Each change takes this part of its window.</summary>
    public int ChangesPerWindow { get; init; } = 1000;

    public string? Fault => null;

    private DateTimeOffset Now => _stoppedAt ?? time.GetUtcNow();

    /// <summary>No time passes for the registers until <see cref="ResumeClock"/>.</summary>
    public void StopClock()
    {
        lock (_gate)
        {
            _stoppedAt = Now;
        }
    }

    public void ResumeClock()
    {
        lock (_gate)
        {
            _stoppedAt = null;
        }
    }

    public void Submit(RegisterRequest request)
    {
        if (FailureOf(request) is { } failure)
        {
            request.Fail(failure);
            return;
        }
        switch (request)
        {
            case ChangeRequest { Window: { } window } change
                when !window.TryEnter(change, (1 << 30) / ChangesPerWindow, 1 << 30):
                window.Return(change);
                break;
            case ChangeRequest change:
                change.Done(Change(change));
                break;
            case ReadRequest read:
                read.Done(Find(read.Key.ToArray()));
                break;
            case ChangesRequest changes:
                var (outcomes, commits) = Change(changes);
                changes.Done(outcomes, commits);
                break;
            case ComputeRequest compute:
                Compute(compute);
                compute.Done();
                break;
            case ScanRequest scan:
                Scan(scan);
                break;
        }
    }

    private ReadOnlyMemory<byte> Change(ChangeRequest request)
    {
        lock (_gate)
        {
            var key = request.Key.ToArray();
            var current = View(key);
            var result = function.Apply(current, request.Change.Span);
            // A node can call the function again; the result must be the same.
            var again = function.Apply(current, request.Change.Span);
            Assert.Equal(result.Outcome.ToArray(), again.Outcome.ToArray());
            Assert.Equal(result.Payload?.ToArray(), again.Payload?.ToArray());
            Write(key, result, current.NextVersion);
            return result.Outcome;
        }
    }

    private (List<ReadOnlyMemory<byte>> Outcomes, bool Commits) Change(ChangesRequest request)
    {
        lock (_gate)
        {
            var states = request.Keys.Select(key => View(key.ToArray())).ToList();
            var results = states.Select((state, i) => function.Apply(state, request.Changes[i].Span)).ToList();
            var commits = results.TrueForAll(result => request.Accepts(result.Outcome.Span));
            Write(request, states, commits ? results : null);
            return (results.ConvertAll(static result => result.Outcome), commits);
        }
    }

    private void Compute(ComputeRequest request)
    {
        lock (_gate)
        {
            var states = request.Keys.Select(key => View(key.ToArray())).ToList();
            request.Compute(states); // Only the last call counts.
            var results = request.Compute(states);
            Assert.False(request.IsReadOnly && results?.Any(static result => result.Writes) == true);
            Write(request, states, results);
        }
    }

    private void Write(TransactionRequest request, List<RegisterView> states, IReadOnlyList<ChangeResult>? results)
    {
        for (var i = 0; i < results?.Count; i++)
        {
            Write(request.Keys[i].ToArray(), results[i], states[i].NextVersion);
        }
    }

    private void Write(byte[] key, ChangeResult result, ulong version)
    {
        if (result.Writes)
        {
            _lastVersion = Math.Max(_lastVersion, version);
            _registers[key] = new Register(result.Payload, version, result.Expiry switch
            {
                _ when result.Payload is null => null,
                ExpiryChange.Set when result.TimeToLive > TimeSpan.FromDays(365_000) => DateTimeOffset.MaxValue,
                ExpiryChange.Set => Now + result.TimeToLive,
                ExpiryChange.Keep => _registers.GetValueOrDefault(key).Expires,
                _ => null,
            });
        }
    }

    private RegisterView Find(byte[] key)
    {
        lock (_gate)
        {
            return View(key);
        }
    }

    private RegisterView View(byte[] key)
    {
        var register = _registers.GetValueOrDefault(key);
        if (register.Expires is { } expires && expires <= Now)
        {
            register = new Register(null, ++_lastVersion, null);
            _registers[key] = register;
        }
        return new RegisterView(
            register.Payload, register.Version, _lastVersion + 1, register.Expires - Now);
    }

    private void Scan(ScanRequest request)
    {
        var keys = new List<ReadOnlyMemory<byte>>();
        lock (_gate)
        {
            foreach (var key in _registers.Keys.ToList())
            {
                if (key.AsSpan().SequenceCompareTo(request.From.Span) >= 0
                    && key.AsSpan().StartsWith(request.Prefix.Span) && View(key).Payload is not null)
                {
                    keys.Add(key);
                }
            }
        }
        var page = keys.Take(request.CountMax).ToList();
        request.Done(page, page.Count < keys.Count ? keys[page.Count] : default(ReadOnlyMemory<byte>?));
    }

    private readonly record struct Register(ReadOnlyMemory<byte>? Payload, ulong Version, DateTimeOffset? Expires);

    private sealed class KeyOrder : IComparer<byte[]>
    {
        public static readonly KeyOrder Instance = new();

        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }
}
