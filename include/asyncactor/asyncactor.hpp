// SPDX-License-Identifier: MIT
// C++17 wrapper for libasyncactor: RAII objects, std::function callbacks and std::chrono times.
// The C headers document the underlying functions; `c_link()`, `c_actor()` and `c_strict()`
// return the C handles.
//
// A constructor that fails throws asyncactor::error. An exception from an event callback is passed
// to the link's on_exception() handler, which by default writes it to std::cerr, and the loop
// continues.
#ifndef ASYNCACTOR_ASYNCACTOR_HPP
#define ASYNCACTOR_ASYNCACTOR_HPP

#include <asyncactor/actor.h>
#include <asyncactor/presence.h>
#include <asyncactor/sharding.h>
#include <asyncactor/station.h>
#include <asyncactor/strict.h>
#include <asyncactor/voting.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace asyncactor
{

using event = actor_event; // strings are valid during the callback
using std::chrono::nanoseconds;

class error : public std::runtime_error
{
  public:
    error(int code, const std::string &why) : std::runtime_error(why), code_(code)
    {
    }
    // Returns a value of enum actor_error.
    int code() const noexcept
    {
        return code_;
    }

  private:
    int code_;
};

inline void check(int code, const char *why = nullptr)
{
    if (code < 0) {
        throw error(code, why != nullptr && *why != '\0' ? why : actor_strerror(code));
    }
}

using exception_handler = std::function<void(std::exception_ptr)>;

inline void write_exception(std::exception_ptr thrown)
{
    try {
        std::rethrow_exception(thrown);
    } catch (const std::exception &e) {
        std::cerr << "libasyncactor: a callback has thrown: " << e.what() << std::endl;
    } catch (...) {
        std::cerr << "libasyncactor: a callback has thrown" << std::endl;
    }
}

// --- Configurations: setters can be chained in any order -----------------------------------------

class link_config
{
  public:
    link_config() : config_(actor_link_config_new(), actor_link_config_free)
    {
        check(config_ ? ACTOR_OK : ACTOR_ENOMEM);
    }
    link_config &name(const std::string &text)
    {
        actor_link_config_set_name(get(), text.c_str());
        return *this;
    }
    link_config &url(const std::string &text)
    {
        actor_link_config_set_url(get(), text.c_str());
        return *this;
    }
    link_config &prefix(const std::string &text)
    {
        actor_link_config_set_prefix(get(), text.c_str());
        return *this;
    }
    link_config &login(const std::string &user, const std::string &password)
    {
        actor_link_config_set_login(get(), user.c_str(), password.c_str());
        return *this;
    }
    link_config &minimal(bool is_minimal = true)
    {
        actor_link_config_set_minimal(get(), is_minimal);
        return *this;
    }
    link_config &station(bool is_station = true)
    {
        actor_link_config_set_station(get(), is_station);
        return *this;
    }
    link_config &quiet(bool is_quiet = true)
    {
        actor_link_config_set_quiet(get(), is_quiet);
        return *this;
    }
    link_config &keepalive(nanoseconds time)
    {
        actor_link_config_set_keepalive(get(), time.count());
        return *this;
    }
    link_config &tag(const std::string &key, const std::string &text)
    {
        actor_link_config_set_tag(get(), key.c_str(), text.c_str());
        return *this;
    }
    link_config &log(actor_log_level level, std::function<void(actor_log_level, const char *)> log)
    {
        level_ = level;
        log_ = std::move(log);
        return *this;
    }
    link_config &on_exception(exception_handler handler)
    {
        on_exception_ = std::move(handler);
        return *this;
    }
    // Returns the C configuration, for settings that have no wrapper.
    actor_link_config *get() const noexcept
    {
        return config_.get();
    }

  private:
    friend class link;
    std::shared_ptr<actor_link_config> config_;
    actor_log_level level_ = ACTOR_LOG_NOTICE;
    std::function<void(actor_log_level, const char *)> log_;
    exception_handler on_exception_ = write_exception;
};

class group_config
{
  public:
    explicit group_config(const std::string &group = "default")
        : config_(actor_config_new(), actor_config_free)
    {
        check(config_ ? ACTOR_OK : ACTOR_ENOMEM);
        actor_config_set_group(get(), group.c_str());
    }
    group_config &cycle(nanoseconds time)
    {
        actor_config_set_cycle(get(), time.count());
        return *this;
    }
    group_config &gap(nanoseconds time)
    {
        actor_config_set_gap(get(), time.count());
        return *this;
    }
    group_config &lease(nanoseconds time)
    {
        actor_config_set_lease(get(), time.count());
        return *this;
    }
    group_config &value(const std::string &json)
    {
        actor_config_set_value(get(), json.c_str());
        return *this;
    }
    group_config &prefer(int amount)
    {
        actor_config_set_prefer(get(), amount);
        return *this;
    }
    // Adds a voter; see voting.h.
    group_config &voter(const std::string &name)
    {
        actor_config_add_voter(get(), name.c_str());
        return *this;
    }
    group_config &witness(const std::string &url)
    {
        actor_config_set_witness(get(), url.c_str());
        return *this;
    }
    // With false, joins and leaves come at once, even if an outage has caused them; see presence.h.
    group_config &confirmed(bool is_confirmed = true)
    {
        actor_config_set_confirmed(get(), is_confirmed);
        return *this;
    }
    group_config &leave_after(nanoseconds time)
    {
        actor_config_set_leave_after(get(), time.count());
        return *this;
    }
    group_config &ask_after(nanoseconds time)
    {
        actor_config_set_ask_after(get(), time.count());
        return *this;
    }
    group_config &enabled(bool is_enabled)
    {
        actor_config_set_enabled(get(), is_enabled);
        return *this;
    }
    // Returns the C configuration, for settings that have no wrapper.
    actor_config *get() const noexcept
    {
        return config_.get();
    }

  private:
    std::shared_ptr<actor_config> config_;
};

// --- Links ---------------------------------------------------------------------------------------

class link
{
  public:
    explicit link(const link_config &config = link_config()) : inside_(std::make_shared<inside>())
    {
        inside_->log = config.log_;
        inside_->on_exception = config.on_exception_;
        if (inside_->log) {
            actor_link_config_set_log(config.get(), config.level_, write_line, inside_.get());
        }
        int code = actor_link_new(&inside_->link, config.get());
        check(code, actor_link_config_why(config.get()));
    }
    void run()
    {
        check(actor_link_run(c_link()));
    }
    // Runs the event loop in a new thread.
    void start()
    {
        check(actor_link_start(c_link()));
    }
    void stop()
    {
        actor_link_stop(c_link());
    }
    void shutdown()
    {
        actor_link_shutdown(c_link());
    }
    bool is_up() const
    {
        return actor_link_is_up(c_link());
    }
    // Returns the next event of the actors that have no callback, or nullptr on timeout.
    const event *next(nanoseconds timeout = nanoseconds(-1))
    {
        const event *next = nullptr;
        check(actor_link_next(c_link(), &next, timeout.count()));
        return next;
    }
    actor_link *c_link() const noexcept
    {
        return inside_->link;
    }

  private:
    friend class actor;
    friend class strict;
    // Actors share ownership of this state, so links and actors may be destroyed in any order.
    struct inside {
        actor_link *link = nullptr;
        std::function<void(actor_log_level, const char *)> log;
        exception_handler on_exception;
        // Runs a callback of the application. No exception may pass through the C library.
        template <typename function> void guard(function &&callback) noexcept
        {
            try {
                callback();
            } catch (...) {
                try {
                    on_exception(std::current_exception());
                } catch (...) { // the handler itself has thrown; no other handler exists
                }
            }
        }
        inside() = default;
        inside(const inside &) = delete;
        inside &operator=(const inside &) = delete;
        ~inside()
        {
            actor_link_free(link);
        }
    };
    static void write_line(void *context, actor_log_level level, const char *line) noexcept
    {
        try {
            static_cast<inside *>(context)->log(level, line);
        } catch (...) { // an exception from the log callback cannot be logged
        }
    }
    std::shared_ptr<inside> inside_;
};

// --- Actors --------------------------------------------------------------------------------------

class actor
{
  public:
    // Without a callback, events are queued for link::next().
    actor(const link &at, const group_config &config,
          std::function<void(actor &, const event &)> on_event = nullptr)
        : state_(std::make_shared<state>())
    {
        state_->link = at.inside_;
        state_->self = this;
        state_->on_event = std::move(on_event);
        int code = actor_new(&state_->actor, at.c_link(), config.get(),
                             state_->on_event ? tell : actor_keep_event, state_.get());
        check(code, code == ACTOR_EINVAL ? actor_config_why(config.get()) : nullptr);
    }
    actor(actor &&other) noexcept : state_(std::move(other.state_))
    {
        if (state_) {
            state_->self = this;
        }
    }
    actor &operator=(actor &&other) noexcept
    {
        leave();
        state_ = std::move(other.state_);
        if (state_) {
            state_->self = this;
        }
        return *this;
    }
    actor(const actor &) = delete;
    actor &operator=(const actor &) = delete;
    ~actor()
    {
        leave();
    }

    // Leaves the group. May be called from the actor's own callback, unless the group is strict.
    void leave() noexcept
    {
        if (state_ && state_->leave_strict) {
            std::exchange(state_->leave_strict, nullptr)();
        }
        if (state_ && state_->actor != nullptr) {
            actor_free(std::exchange(state_->actor, nullptr));
        }
        state_.reset();
    }

    // Returns whether this node holds `roles` (enum actor_roles) for at least `time`. Call it
    // before each action.
    bool may_act(unsigned roles, nanoseconds time = nanoseconds(0)) const noexcept
    {
        return actor_may_act(c_actor(), roles, time.count());
    }
    std::string leader() const
    {
        std::array<char, 65> name{};
        actor_leader(c_actor(), name.data(), name.size());
        return name.data();
    }
    std::string steady_leader() const
    {
        std::array<char, 65> name{};
        actor_steady_leader(c_actor(), name.data(), name.size());
        return name.data();
    }
    // Returns the highest known epoch (the fencing token of a steady leader). The event `steady`
    // carries this node's own fencing token.
    uint64_t epoch() const noexcept
    {
        return actor_epoch(c_actor());
    }
    // Returns the index (0: none) and the number of members.
    std::pair<unsigned, unsigned> index() const
    {
        uint32_t total = 0;
        unsigned index = actor_index(c_actor(), &total);
        return {index, total};
    }
    std::vector<std::string> members() const
    {
        std::vector<std::string> names;
        names.reserve(actor_members(c_actor(), nullptr, nullptr));
        actor_members(c_actor(), add_name, &names);
        return names;
    }
    void set_value(const std::string &json)
    {
        check(actor_set_value(c_actor(), json.c_str()));
    }
    void enable()
    {
        check(actor_enable(c_actor()));
    }
    void disable()
    {
        check(actor_disable(c_actor()));
    }
    void hand_over(const std::string &node)
    {
        check(actor_hand_over(c_actor(), node.c_str()));
    }
    // Without a name, hands the steady role to the next candidate.
    void hand_over_steady(const std::string &node = "")
    {
        check(actor_hand_over_steady(c_actor(), node.empty() ? nullptr : node.c_str()));
    }
    void retain_lease(bool retain = true)
    {
        check(actor_retain_lease(c_actor(), retain));
    }
    void release_lease()
    {
        check(actor_release_lease(c_actor()));
    }
    // `layout` is a count, or names separated by commas; see actor_set_shards().
    void set_shards(const std::string &layout)
    {
        check(actor_set_shards(c_actor(), layout.c_str()),
              actor_shards_check(layout.c_str(), nullptr));
    }
    void hand_over_shards()
    {
        check(actor_set_shards(c_actor(), nullptr));
    }
    void retain_shards(bool retain = true)
    {
        check(actor_retain_shards(c_actor(), retain));
    }
    void release_shard(uint32_t shard)
    {
        check(actor_release_shard(c_actor(), shard));
    }
    bool shard_may_act(uint32_t shard, nanoseconds time = nanoseconds(0)) const noexcept
    {
        return actor_shard_may_act(c_actor(), shard, time.count());
    }
    void drained()
    {
        check(actor_drained(c_actor()));
    }
    ::actor *c_actor() const noexcept
    {
        return state_ ? state_->actor : nullptr;
    }

  private:
    friend class strict;
    struct state : std::enable_shared_from_this<state> {
        std::function<void()> leave_strict;
        ::actor *actor = nullptr;
        asyncactor::actor *self = nullptr;
        std::function<void(asyncactor::actor &, const event &)> on_event;
        std::shared_ptr<asyncactor::link::inside> link;
    };
    // Keeps a reference to the state, because the callback may destroy the actor.
    static void tell(void *context, ::actor *c_actor, const event *event) noexcept
    {
        std::shared_ptr<state> kept = static_cast<state *>(context)->shared_from_this();
        kept->actor = c_actor; // the first event is emitted before actor_new() returns
        kept->link->guard([&] { kept->on_event(*kept->self, *event); });
    }
    static void add_name(void *context, const char *name, uint32_t) noexcept
    {
        // emplace_back() does not reallocate, because members() has reserved enough capacity.
        static_cast<std::vector<std::string> *>(context)->emplace_back(name);
    }
    std::shared_ptr<state> state_;
};

inline uint32_t shard_of(const std::string &key, uint32_t count) noexcept
{
    return actor_shard_of(key.data(), key.size(), count);
}

// --- Strict groups -------------------------------------------------------------------------------

// A setter throws if it refuses its value.
class strict_config
{
  public:
    strict_config() : config_(actor_strict_config_new(), actor_strict_config_free)
    {
        check(config_ ? ACTOR_OK : ACTOR_ENOMEM);
    }
    // A member that may vote needs one of these two calls.
    strict_config &store(const std::string &file)
    {
        return checked(actor_strict_config_set_store(get(), file.c_str()));
    }
    // All data is lost if a majority stops at once.
    strict_config &store_in_memory()
    {
        return checked(actor_strict_config_set_store(get(), nullptr));
    }
    strict_config &key_file(const std::string &file)
    {
        return checked(actor_strict_config_set_key_file(get(), file.c_str()));
    }
    strict_config &listen(const std::string &endpoint)
    {
        return checked(actor_strict_config_set_listen(get(), endpoint.c_str()));
    }
    strict_config &expect(int count)
    {
        return checked(actor_strict_config_set_expect(get(), count));
    }
    strict_config &voters(int count)
    {
        return checked(actor_strict_config_set_voters(get(), count));
    }
    strict_config &election(nanoseconds time)
    {
        return checked(actor_strict_config_set_election(get(), time.count()));
    }
    // Returns the C configuration, for settings that have no wrapper.
    actor_strict_config *get() const noexcept
    {
        return config_.get();
    }

  private:
    strict_config &checked(int code)
    {
        check(code, actor_strict_config_why(get()));
        return *this;
    }
    std::shared_ptr<actor_strict_config> config_;
};

// The outcome of a call or read.
struct answer {
    int result = ACTOR_UNKNOWN; // enum actor_result
    std::vector<uint8_t> cbor;  // the response; empty if there is none
    uint64_t index = 0;

    explicit operator bool() const noexcept
    {
        return result == ACTOR_DONE;
    }
    // Returns the response as JSON, or "" if there is none.
    std::string json() const
    {
        if (cbor.empty()) {
            return "";
        }
        std::vector<char> text(8 * cbor.size() + 32);
        check(actor_cbor_to_json(cbor.data(), cbor.size(), text.data(), text.size()));
        return text.data();
    }
};

// A member of a strict group. The member stops when this object or its actor is destroyed, which
// must not happen in a callback. The arguments of an operation are a JSON array.
class strict
{
  public:
    using answer_handler = std::function<void(const answer &)>;

    strict(actor &of, const strict_config &config) : state_(std::make_shared<state>())
    {
        check(of.state_ ? ACTOR_OK : ACTOR_ESTATE);
        state_->link = of.state_->link;
        std::function<void()> leave = [kept = state_] { kept->leave(); };
        int code = actor_strict_new(&state_->member, of.c_actor(), config.get());
        check(code, actor_strict_config_why(config.get()));
        of.state_->leave_strict = std::move(leave);
    }
    strict(const strict &) = delete;
    strict &operator=(const strict &) = delete;
    ~strict()
    {
        state_->leave();
    }

    // Calls an operation and blocks until its result arrives. Must not be called from a callback.
    answer call(const std::string &object, const std::string &operation,
                const std::string &arguments = "[]", nanoseconds timeout = std::chrono::seconds(10))
    {
        std::vector<uint8_t> given = to_cbor(arguments);
        answer made;
        made.cbor.resize(answer_max);
        size_t len = made.cbor.size();
        made.result =
            actor_call_wait(member(), object.c_str(), operation.c_str(), given.data(), given.size(),
                            timeout.count(), made.cbor.data(), &len, &made.index);
        made.cbor.resize(made.result >= 0 ? len : 0);
        return made;
    }
    void call(const std::string &object, const std::string &operation, const std::string &arguments,
              nanoseconds timeout, answer_handler on_answer)
    {
        std::vector<uint8_t> given = to_cbor(arguments);
        std::unique_ptr<request> made(new request{state_->link.get(), std::move(on_answer)});
        check(actor_call(member(), object.c_str(), operation.c_str(), given.data(), given.size(),
                         timeout.count(), answered, made.get()));
        made.release(); // answered() deletes it
    }
    void read(enum actor_read level, const std::string &object, const std::string &operation,
              const std::string &arguments, nanoseconds timeout, answer_handler on_answer)
    {
        std::vector<uint8_t> given = to_cbor(arguments);
        std::unique_ptr<request> made(new request{state_->link.get(), std::move(on_answer)});
        check(actor_read(member(), level, object.c_str(), operation.c_str(), given.data(),
                         given.size(), timeout.count(), answered, made.get()));
        made.release(); // answered() deletes it
    }

    // Queues for a lock. The actor's events `lock` and `unlock` report the grant and the loss.
    void lock(const std::string &name, nanoseconds ttl)
    {
        check(actor_lock(member(), name.c_str(), ttl.count(), true, ignore_lock, nullptr));
    }
    // Releases a lock. Has no effect if the lock was already lost.
    void unlock(const std::string &name)
    {
        actor_unlock(member(), name.c_str());
    }
    // Returns whether this node holds the lock now. Call it before each protected action.
    bool holds(const std::string &name) const
    {
        return actor_locked_until(member(), name.c_str()) != 0;
    }

    // Returns the status as a JSON object.
    std::string status() const
    {
        std::vector<char> text(answer_max);
        check(actor_strict_status(member(), text.data(), text.size()));
        return text.data();
    }
    actor_strict *c_strict() const noexcept
    {
        return state_->member;
    }

  private:
    static constexpr size_t answer_max = 65536;
    struct state {
        actor_strict *member = nullptr;
        std::shared_ptr<asyncactor::link::inside> link;
        void leave() noexcept
        {
            actor_strict_free(std::exchange(member, nullptr));
        }
    };
    struct request {
        asyncactor::link::inside *link;
        answer_handler on_answer;
    };
    actor_strict *member() const
    {
        check(c_strict() != nullptr ? ACTOR_OK : ACTOR_ESTATE, "the member has left the group");
        return c_strict();
    }
    static std::vector<uint8_t> to_cbor(const std::string &json)
    {
        std::vector<uint8_t> cbor(3 * json.size() + 16);
        int len = actor_json_to_cbor(json.c_str(), cbor.data(), cbor.size());
        check(len, "the arguments are not valid JSON");
        cbor.resize(static_cast<size_t>(len));
        return cbor;
    }
    static void answered(void *context, int result, const void *cbor, size_t len,
                         uint64_t index) noexcept
    {
        std::unique_ptr<request> done(static_cast<request *>(context));
        const auto *bytes = static_cast<const uint8_t *>(cbor);
        done->link->guard([&] { done->on_answer(answer{result, {bytes, bytes + len}, index}); });
    }
    static void ignore_lock(void *, const char *, int64_t, uint64_t, const char *) noexcept
    {
    }
    std::shared_ptr<state> state_;
};

} // namespace asyncactor

#endif
