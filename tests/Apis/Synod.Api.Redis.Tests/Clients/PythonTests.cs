using System.Globalization;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Clients;

/// <summary>Debian's python3-redis.</summary>
[Trait("Category", "System")]
public sealed class PythonTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Claim("17", "24")]
    [Fact]
    public async Task Python_redis_and_its_lock_work()
    {
        const string Script = """
            import redis, sys
            r = redis.Redis(port=int(sys.argv[1]))
            r.set('py', 'x', ex=100)
            assert r.get('py') == b'x' and 0 < r.ttl('py') <= 100
            assert r.incr('py:n') == 1 and r.mget('py', 'none') == [b'x', None]
            assert sorted(r.scan_iter('py*')) == [b'py', b'py:n']
            assert r.pipeline().incr('py:n').incr('py:n').execute() == [2, 3]
            assert r.pipeline(transaction=False).set('py:a', 1).set('py:b', 2).execute() == [True, True]
            assert r.pipeline().incr('py:a').rename('py:b', 'py:c').get('py:c').execute() == [2, True, b'2']
            lock, other = r.lock('py:lock', timeout=60), r.lock('py:lock', timeout=60, blocking=False)
            assert lock.acquire() and not other.acquire()
            assert lock.extend(10) and lock.reacquire() and lock.owned()
            lock.release()
            assert other.acquire()
            try:
                lock.local.token = b'wrong'
                lock.release()
                assert False
            except redis.exceptions.LockError:
                pass
            other.release()
            assert r.register_script("return redis.call('incrby', KEYS[1], ARGV[1])")(['py:n'], [4]) == 7
            print('done')
            """;
        Assert.Equal("done\n", await ClientProgram.RunAsync(
            "/usr/bin/python3", null, "-c", Script, server.Port.ToString(CultureInfo.InvariantCulture)));
    }
}
