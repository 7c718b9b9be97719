// The wrappers of libc. With _FILE_OFFSET_BITS=64 the symbols of many file functions end in "64". The
// wrappers of open, fcntl, ioctl and syscall have fixed parameters, which Linux passes in the same registers
// as variadic ones.
#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <ifaddrs.h>
#include <linux/if_xdp.h>
#include <netdb.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/utsname.h>

#include "wrappers.h"

namespace esc::io::test {
namespace {

// Most options are one or two integers.
std::string option_text(const void* value, socklen_t bytes) {
  const auto* const numbers = static_cast<const int*>(value);
  if (bytes == sizeof(int)) return std::to_string(numbers[0]);
  return bytes == 2 * sizeof(int) ? std::to_string(numbers[0]) + ", " + std::to_string(numbers[1]) : "";
}

// A thread that uses its creator's seam while the creator waits for it.
struct AwaitedThread {
  Seam* seam;
  void* (*routine)(void*);
  void* argument;
  sem_t done{};

  static void* run(void* self) {
    auto& thread = *static_cast<AwaitedThread*>(self);
    Wrappers::seam = thread.seam;
    void* const result = thread.routine(thread.argument);
    Wrappers::seam = nullptr;
    ::sem_post(&thread.done);
    return result;
  }
};

}  // namespace

std::string gather_text(const iovec* pieces, std::size_t count) {
  std::string text;
  for (std::size_t i = 0; i < count; ++i) text += (i == 0 ? "" : "+") + std::to_string(pieces[i].iov_len);
  return text;
}

std::string address_text(const sockaddr* address) {
  std::array<char, INET6_ADDRSTRLEN> host{};
  if (address->sa_family == AF_INET) {
    const auto* const v4 = reinterpret_cast<const sockaddr_in*>(address);
    ::inet_ntop(AF_INET, &v4->sin_addr, host.data(), host.size());
    return std::string(host.data()) + ":" + std::to_string(ntohs(v4->sin_port));
  }
  if (address->sa_family == AF_INET6) {
    const auto* const v6 = reinterpret_cast<const sockaddr_in6*>(address);
    ::inet_ntop(AF_INET6, &v6->sin6_addr, host.data(), host.size());
    return "[" + std::string(host.data()) + "]:" + std::to_string(ntohs(v6->sin6_port));
  }
  if (address->sa_family == AF_XDP) {
    const auto* const xdp = reinterpret_cast<const sockaddr_xdp*>(address);
    return std::to_string(xdp->sxdp_ifindex) + ", " + std::to_string(xdp->sxdp_queue_id) + ", " +
           std::to_string(xdp->sxdp_flags);
  }
  if (address->sa_family == AF_UNIX) return reinterpret_cast<const sockaddr_un*>(address)->sun_path;
  return address->sa_family == AF_UNSPEC ? "AF_UNSPEC" : "unknown family";
}

#define ESC_WRAP_LIBC(...) ESC_WRAP(libc_result, __VA_ARGS__)

// clang-format off
ESC_WRAP_LIBC(int, open64, (const char* path, int flags, mode_t mode), (path, flags, mode),
              "open", path, flags, (flags & O_CREAT) != 0 ? Arg(mode) : Arg(""))
ESC_WRAP_LIBC(ssize_t, pread64, (int fd, void* into, size_t bytes, off_t at), (fd, into, bytes, at), "pread", Fd{fd}, bytes, at)
ESC_WRAP_LIBC(ssize_t, pwrite64, (int fd, const void* from, size_t bytes, off_t at), (fd, from, bytes, at), "pwrite", Fd{fd}, bytes, at)
ESC_WRAP_LIBC(ssize_t, write, (int fd, const void* from, size_t bytes), (fd, from, bytes), "write", Fd{fd}, bytes)
ESC_WRAP_LIBC(ssize_t, read, (int fd, void* into, size_t bytes), (fd, into, bytes), "read", Fd{fd}, bytes)
ESC_WRAP_LIBC(ssize_t, preadv64v2, (int fd, const iovec* into, int count, off_t at, int flags), (fd, into, count, at, flags),
              "preadv2", Fd{fd}, gather_text(into, count), at, flags)
ESC_WRAP_LIBC(ssize_t, pwritev64v2, (int fd, const iovec* from, int count, off_t at, int flags), (fd, from, count, at, flags),
              "pwritev2", Fd{fd}, gather_text(from, count), at, flags)
ESC_WRAP_LIBC(int, sync_file_range, (int fd, off_t at, off_t bytes, unsigned flags), (fd, at, bytes, flags), "sync_file_range", Fd{fd}, at, bytes, flags)
ESC_WRAP_LIBC(int, fcntl64, (int fd, int command, long argument), (fd, command, argument), "fcntl", Fd{fd}, command, static_cast<int>(argument))
ESC_WRAP_LIBC(int, fdatasync, (int fd), (fd), "fdatasync", Fd{fd})
ESC_WRAP_LIBC(int, fsync, (int fd), (fd), "fsync", Fd{fd})
ESC_WRAP_LIBC(int, ftruncate64, (int fd, off_t bytes), (fd, bytes), "ftruncate", Fd{fd}, bytes)
ESC_WRAP_LIBC(int, fallocate64, (int fd, int mode, off_t at, off_t bytes), (fd, mode, at, bytes), "fallocate", Fd{fd}, mode, at, bytes)
ESC_WRAP_LIBC(int, rename, (const char* from, const char* to), (from, to), "rename", from, to)
ESC_WRAP_LIBC(int, unlink, (const char* path), (path), "unlink", path)
ESC_WRAP_LIBC(int, mkdir, (const char* path, mode_t mode), (path, mode), "mkdir", path, mode)
ESC_WRAP_LIBC(int, rmdir, (const char* path), (path), "rmdir", path)
ESC_WRAP_LIBC(int, fchmod, (int fd, mode_t mode), (fd, mode), "fchmod", Fd{fd}, mode)
ESC_WRAP_LIBC(int, stat64, (const char* path, struct stat* info), (path, info), "stat", path)
ESC_WRAP_LIBC(int, lstat64, (const char* path, struct stat* info), (path, info), "lstat", path)
ESC_WRAP_LIBC(int, fstat64, (int fd, struct stat* info), (fd, info), "fstat", Fd{fd})
ESC_WRAP_LIBC(int, fstatat64, (int fd, const char* name, struct stat* info, int flags), (fd, name, info, flags), "fstatat", Fd{fd}, name, flags)
ESC_WRAP_LIBC(int, statvfs64, (const char* path, struct statvfs* info), (path, info), "statvfs", path)
ESC_WRAP_LIBC(ssize_t, readlink, (const char* path, char* into, size_t bytes), (path, into, bytes), "readlink")
ESC_WRAP_LIBC(int, closedir, (DIR* stream), (stream), "closedir")
ESC_WRAP(pointer_result, DIR*, opendir, (const char* path), (path), "opendir", path)
ESC_WRAP(pointer_result, dirent*, readdir64, (DIR* stream), (stream), "readdir")
ESC_WRAP(-plain_result, int, posix_fadvise64, (int fd, off_t at, off_t bytes, int advice), (fd, at, bytes, advice),
         "posix_fadvise", Fd{fd}, at, bytes, advice)

ESC_WRAP_LIBC(int, socket, (int family, int type, int protocol), (family, type, protocol), "socket", family, type)
ESC_WRAP_LIBC(int, socketpair, (int family, int type, int protocol, int* pair), (family, type, protocol, pair), "socketpair", family, type)
ESC_WRAP_LIBC(int, accept4, (int fd, sockaddr* from, socklen_t* bytes, int flags), (fd, from, bytes, flags), "accept4", Fd{fd}, flags)
ESC_WRAP_LIBC(ssize_t, sendmsg, (int fd, const msghdr* message, int flags), (fd, message, flags),
              "sendmsg", Fd{fd}, gather_text(message->msg_iov, message->msg_iovlen), flags)
ESC_WRAP_LIBC(int, bind, (int fd, const sockaddr* to, socklen_t bytes), (fd, to, bytes), "bind", Fd{fd}, address_text(to))
ESC_WRAP_LIBC(int, connect, (int fd, const sockaddr* to, socklen_t bytes), (fd, to, bytes), "connect", Fd{fd}, address_text(to))
ESC_WRAP_LIBC(int, listen, (int fd, int backlog), (fd, backlog), "listen", Fd{fd}, backlog)
ESC_WRAP_LIBC(int, shutdown, (int fd, int how), (fd, how), "shutdown", Fd{fd}, how)
ESC_WRAP_LIBC(int, setsockopt, (int fd, int level, int option, const void* value, socklen_t bytes), (fd, level, option, value, bytes),
              "setsockopt", Fd{fd}, level, option, option_text(value, bytes))
ESC_WRAP_LIBC(int, getsockopt, (int fd, int level, int option, void* value, socklen_t* bytes), (fd, level, option, value, bytes),
              "getsockopt", Fd{fd}, level, option)
ESC_WRAP_LIBC(int, getsockname, (int fd, sockaddr* into, socklen_t* bytes), (fd, into, bytes), "getsockname", Fd{fd})
ESC_WRAP_LIBC(int, getpeername, (int fd, sockaddr* into, socklen_t* bytes), (fd, into, bytes), "getpeername", Fd{fd})
ESC_WRAP_LIBC(int, sendmmsg, (int fd, mmsghdr* list, unsigned count, int flags), (fd, list, count, flags), "sendmmsg", Fd{fd}, count, flags)
ESC_WRAP_LIBC(int, recvmmsg, (int fd, mmsghdr* list, unsigned count, int flags, timespec* limit), (fd, list, count, flags, limit),
              "recvmmsg", Fd{fd}, count, flags)
ESC_WRAP_LIBC(ssize_t, sendto, (int fd, const void* from, size_t bytes, int flags, const sockaddr* to, socklen_t size),
              (fd, from, bytes, flags, to, size), "sendto", bytes, flags)
ESC_WRAP_LIBC(ssize_t, recvfrom, (int fd, void* into, size_t bytes, int flags, sockaddr* from, socklen_t* size),
              (fd, into, bytes, flags, from, size), "recvfrom", bytes, flags)
ESC_WRAP_LIBC(int, ioctl, (int fd, unsigned long what, void* argument), (fd, what, argument), "ioctl", Fd{fd}, what)
ESC_WRAP_LIBC(int, getifaddrs, (ifaddrs** list), (list), "getifaddrs")

ESC_WRAP_LIBC(int, epoll_create1, (int flags), (flags), "epoll_create1", flags)
ESC_WRAP_LIBC(int, epoll_ctl, (int epoll, int change, int fd, epoll_event* event), (epoll, change, fd, event),
              "epoll_ctl", change, Fd{fd}, std::uint32_t{event->events})
ESC_WRAP_LIBC(int, epoll_wait, (int epoll, epoll_event* events, int room, int milliseconds), (epoll, events, room, milliseconds),
              "epoll_wait", milliseconds)
ESC_WRAP_LIBC(int, eventfd, (unsigned value, int flags), (value, flags), "eventfd", value, flags)
ESC_WRAP_LIBC(int, clock_getres, (clockid_t clock, timespec* step), (clock, step), "clock_getres", clock)
ESC_WRAP_LIBC(int, uname, (utsname* name), (name), "uname")
ESC_WRAP_LIBC(int, sched_yield, (), (), "sched_yield")
ESC_WRAP_LIBC(long, syscall, (long number, long a, long b, long c, long d, long e, long f), (number, a, b, c, d, e, f),
              "syscall", number == SYS_bpf ? "bpf" : number == SYS_capget ? "capget" : number == SYS_epoll_pwait2 ? "epoll_pwait2" : "other",
              number == SYS_bpf ? Arg(static_cast<int>(a)) : Arg(""))
// clang-format on

// Linux releases the descriptor even if close fails.
ESC_WRAPPER(int, close, (int fd)) {
  if (Wrappers::seam == nullptr) return __real_close(fd);
  const auto result = Wrappers::enter(Call({"close", Fd{fd}}, raw_of(fd)));
  EXPECT_EQ(__real_close(fd), 0) << "descriptor " << fd << " is not open";
  return static_cast<int>(libc_result(result.value_or(0)));
}

ESC_WRAPPER(void*, mmap64, (void* at, size_t bytes, int access, int flags, int fd, off_t offset)) {
  if (Wrappers::seam == nullptr) return __real_mmap64(at, bytes, access, flags, fd, offset);
  if (const auto result = Wrappers::enter(Call({"mmap", bytes, access, flags, offset}, {})))
    return reinterpret_cast<void*>(libc_result(*result));
  Wrappers::mapped_bytes() += static_cast<std::int64_t>(bytes);
  return __real_mmap64(at, bytes, access, flags, fd, offset);
}

ESC_WRAPPER(int, munmap, (void* at, size_t bytes)) {
  if (Wrappers::seam == nullptr) return __real_munmap(at, bytes);
  (void)Wrappers::enter(Call({"munmap", bytes}, {}));
  Wrappers::mapped_bytes() -= static_cast<std::int64_t>(bytes);
  return __real_munmap(at, bytes);
}

// A rule gives the EAI_ code itself as the result.
ESC_WRAPPER(int, getaddrinfo,
            (const char* host, const char* service, const addrinfo* hints, addrinfo** list)) {
  if (Wrappers::seam == nullptr) return __real_getaddrinfo(host, service, hints, list);
  if (const auto result =
          Wrappers::enter(Call({"getaddrinfo", host, hints->ai_family, hints->ai_socktype}, {})))
    return static_cast<int>(*result);
  if (!Wrappers::hosts().contains(host)) return EAI_NONAME;
  addrinfo numeric = *hints;
  numeric.ai_flags |= AI_NUMERICHOST;
  for (const std::string& address : Wrappers::hosts()[host]) {
    EXPECT_EQ(__real_getaddrinfo(address.c_str(), service, &numeric, list), 0) << address;
    list = &(*list)->ai_next;
  }
  return 0;
}

// The thread's routine has ended when this returns, so that tests do not depend on the scheduler.
ESC_WRAPPER(int, pthread_create,
            (pthread_t * id, const pthread_attr_t* attributes, void* (*routine)(void*), void* argument)) {
  if (Wrappers::seam == nullptr) return __real_pthread_create(id, attributes, routine, argument);
  if (const auto result = Wrappers::enter(Call({"pthread_create"}, raw_of(id, attributes))))
    return static_cast<int>(-*result);
  AwaitedThread thread{Wrappers::seam, routine, argument};
  ::sem_init(&thread.done, 0, 0);
  const int error = __real_pthread_create(id, attributes, AwaitedThread::run, &thread);
  while (error == 0 && ::sem_wait(&thread.done) != 0) {
  }
  return error;
}

// The loop reads CLOCK_MONOTONIC in every iteration, so the seam does not record that clock.
ESC_WRAPPER(int, clock_gettime, (clockid_t clock, timespec* time)) {
  if (Wrappers::seam == nullptr) return __real_clock_gettime(clock, time);
  if (clock != CLOCK_MONOTONIC) {
    const auto result = Wrappers::enter(Call({"clock_gettime", clock}, raw_of(clock, time)));
    return result ? static_cast<int>(libc_result(*result)) : __real_clock_gettime(clock, time);
  }
  if (!Wrappers::clock()) return __real_clock_gettime(clock, time);
  *time = {.tv_sec = *Wrappers::clock() / kSecond, .tv_nsec = *Wrappers::clock() % kSecond};
  return 0;
}

ESC_WRAPPER(int, usleep, (useconds_t time)) {
  if (Wrappers::seam == nullptr) return __real_usleep(time);
  Wrappers::slept() += time * kMicrosecond;
  return 0;
}

ESC_WRAPPER(int, nanosleep, (const timespec* time, timespec* left)) {
  if (Wrappers::seam == nullptr) return __real_nanosleep(time, left);
  Wrappers::slept() += time->tv_sec * kSecond + time->tv_nsec;
  return 0;
}

// This symbol is std::chrono::steady_clock::now.
ESC_WRAPPER(Nanos, _ZNSt6chrono3_V212steady_clock3nowEv, ()) {
  return Wrappers::seam == nullptr ? __real__ZNSt6chrono3_V212steady_clock3nowEv() : Wrappers::slept();
}

}  // namespace esc::io::test
